@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.nodes.*
@param NodePages.All view
<div id="nodes" class="stack" hx-swap-oob="morph">
  <section class="card">
    <div class="scroll"><table class="nowrap">
      <thead><tr><th>Node</th><th>State</th>@if(view.hasRacks())<th>Rack</th>@endif<th class="num">Leads</th><th class="num">Replicas</th><th class="num">Stored</th><th>Disk</th><th class="num">Uptime</th><th>Version</th><th class="num">Level</th></tr></thead>
      <tbody>
        @for(NodeView node : view.nodes().rows())
          !{var status = node.member().status().orElse(null);}
          <tr>
            <td>@template.nodes.link(node.id())<br><span class="muted mono">${node.member().address().toString()}</span></td>
            <td>@template.nodes.state(node)@if(!node.notices().isEmpty()) <a href="/nodes/${node.id()}">${Units.plural(node.notices().size(), "notice")}</a>@endif</td>
            @if(view.hasRacks())<td>${node.member().rack()}</td>@endif
            <td class="num">${Units.count(node.leads())}</td>
            <td class="num">${Units.count(node.replicas())}</td>
            @if(status == null)
              <td colspan="5" class="muted reason">${node.member().unreachable()}</td>
            @else
              <td class="num">${Units.bytes(node.storedBytes())}</td>
              <td>@template.nodes.disk(status.disk())</td>
              <td class="num">${Units.duration(status.uptime())}</td>
              <td>${status.version()}</td>
              <td class="num">${status.clusterLevel()}@if(status.newestLevel() > status.clusterLevel()) <span class="muted">of ${status.newestLevel()}</span>@endif</td>
            @endif
          </tr>
        @endfor
      </tbody>
    </table></div>
    @template.parts.paging(view.nodes())
  </section>
  @template.nodes.moves(view.moves(), view.movesPaused())
</div>

@import io.raftlog.client.admin.*
@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.nodes.*
@import io.raftlog.tools.console.web.Links
@param NodePages.One view
!{NodeView node = view.node(); NodeStatus status = node.node().reading().last().orElse(null);}
<div id="node" class="stack" hx-swap-oob="morph">
  @if(node.node().silent())
    <div class="callout bad"><p><strong>The node does not respond:</strong> ${node.member().unreachable()}. @if(status != null)Its details below are from its last response.@endif</p></div>
  @endif
  @template.nodes.notices(node.notices())
  <dl class="stats">
    <div><dt>Leads</dt><dd>${Units.count(node.leads())} <small>partitions</small></dd></div>
    <div><dt>Replicas</dt><dd>${Units.count(node.replicas())}</dd></div>
    <div><dt>Stored</dt><dd>${status == null ? "–" : Units.bytes(node.storedBytes())}</dd></div>
    <div><dt>Uptime</dt><dd>${status == null || node.node().silent() ? "–" : Units.duration(status.uptime())}</dd></div>
  </dl>
  <div class="columns">
    <section class="card stack">
      <h2>Details</h2>
      <dl class="facts">
        <dt>State</dt><dd>@template.nodes.state(node)</dd>
        <dt>Address</dt><dd class="mono">${node.member().address().toString()}</dd>
        <dt>Rack</dt><dd>${node.member().rack().isEmpty() ? "none" : node.member().rack()}</dd>
        <dt>Metadata group</dt><dd>${view.picture().leadsMetadata(node.node()) ? "leader" : node.member().voter() ? "voter" : "observer"}</dd>
        @if(status != null)
          <dt>Disk</dt><dd>@template.nodes.disk(status.disk())</dd>
          <dt>Version</dt><dd>${status.version()}</dd>
          <dt>Cluster level</dt><dd>${status.clusterLevel()} <span class="muted">· supports up to ${status.newestLevel()}</span></dd>
          <dt>Process</dt><dd>${status.pid()} <span class="muted">· Java ${status.javaVersion()} · heap of ${Units.bytes(status.maxHeapBytes())}</span></dd>
        @endif
      </dl>
      @if(view.mayChange())
        <form class="row" method="post" action="${Links.to("nodes", node.id(), node.isDraining() ? "undrain" : "drain")}">
          <button>${node.isDraining() ? "Undrain…" : "Drain…"}</button>
        </form>
      @endif
    </section>
    <section class="card">
      <h2>Peers <span class="muted">as this node sees them</span></h2>
      @if(status == null || node.node().silent() || status.peers().isEmpty())
        <p class="muted">${node.node().silent() ? "Unknown while the node is silent." : "The cluster has no other node."}</p>
      @else
        <div class="scroll peers"><table>
          <thead><tr><th>Node</th><th>State</th><th class="num">Last heartbeat</th></tr></thead>
          <tbody>
            @for(NodeStatus.Peer peer : status.peers())
              <tr>
                <td>@template.nodes.link(peer.nodeId())</td>
                <td><span class="badge ${peer.suspected() ? "bad" : peer.reason().isEmpty() ? "ok" : ""}">${peer.suspected() ? "suspected" : peer.reason().isEmpty() ? "alive" : "unknown"}</span> <span class="muted">${peer.reason()}</span></td>
                <td class="num">${Units.duration(peer.heartbeatAge())} ago</td>
              </tr>
            @endfor
          </tbody>
        </table></div>
      @endif
    </section>
  </div>
  @if(!view.moves().isEmpty())
    @template.nodes.moves(view.moves(), view.movesPaused())
  @endif
  <section class="card">
    <h2>Raft groups <span class="muted">with a replica on this node</span></h2>
    @template.raft.groups(view.picture(), view.rows().rows())
    @template.parts.paging(view.rows())
  </section>
</div>

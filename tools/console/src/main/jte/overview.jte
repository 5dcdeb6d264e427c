@import io.raftlog.client.admin.Topic
@import io.raftlog.model.MirrorLag
@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.overview.Overview
@import io.raftlog.tools.console.watch.ClusterSnapshot
@import io.raftlog.tools.console.web.*
@param Overview view
!{var health = view.health(); var cluster = view.cluster(); boolean unknown = cluster.nodes().stream().allMatch(ClusterSnapshot.Reading::silent);}
<div id="overview" class="stack" hx-swap-oob="morph">
  @if(cluster.denied())
    <div class="callout"><p>The status of the nodes needs the permission Describe on the cluster. <a href="/topics">Your topics</a> do not.</p></div>
  @else
    <div class="callout ${!health.healthy() ? "bad" : cluster.allTopics() ? "ok" : ""}">
      @if(health.healthy() && !cluster.allTopics())
        <p><strong>Health unknown.</strong> Every node is ready, but topics that are not shown here may have a problem.</p>
      @elseif(health.healthy())
        <p><strong>Healthy.</strong> Every node is ready, and every partition has a leader and all its replicas.</p>
      @else
        <p><strong>Not healthy.</strong> ${!health.leaderless().isEmpty() ? "Some partitions accept no records." : cluster.allTopics() ? "Every partition still accepts records." : ""} <a href="/raft">See the Raft groups</a></p>
        <ul>@for(String reason : health.reasons())<li>${reason}</li>@endfor</ul>
      @endif
    </div>
    @if(!health.warnings().isEmpty() || !health.notes().isEmpty())
      <div class="callout warn"><ul>
        @for(String warning : health.warnings())<li>Warning: ${warning}</li>@endfor
        @for(String note : health.notes())<li>Resolved: ${note}</li>@endfor
      </ul></div>
    @endif
    <dl class="stats">
      <div><dt>Written</dt><dd>${unknown ? "–" : view.rate()} <small>records/s</small></dd></div>
      <div><dt>Nodes ready</dt><dd>${health.nodesReady()} <small>of ${health.nodes()}</small></dd></div>
      <div><dt>Topics</dt><dd>${Units.count(cluster.topics().size())}</dd></div>
      <div><dt>Partitions</dt><dd>${Units.count(view.partitions())}</dd></div>
      <div><dt>Stored</dt><dd>${unknown ? "–" : Units.bytes(view.totalBytes())} <small>on leaders</small></dd></div>
    </dl>
    <div class="columns wide-first">
      <section class="card">
        <h2>Writes</h2>
        @template.parts.chart(view.chart())
      </section>
      <section class="card">
        <h2>Nodes <a href="/nodes">All nodes</a></h2>
        <div class="scroll"><table>
          <thead><tr><th>Node</th><th>State</th><th class="num">Leads</th><th class="num">Replicas</th></tr></thead>
          <tbody>
            @for(ClusterSnapshot.Reading node : cluster.nodes().stream().sorted(java.util.Comparator.comparing(each -> !each.silent())).limit(9).toList())
              !{var status = node.node().status().orElse(null);}
              <tr>
                <td><a href="${Links.to("nodes", node.nodeId())}">node ${node.nodeId()}</a> <span class="muted">${node.node().rack()}</span></td>
                @if(status == null)
                  <td><span class="badge bad">silent</span></td><td class="num">–</td><td class="num">–</td>
                @else
                  <td><span class="badge ${status.ready() ? "ok" : "warn"}">${status.ready() ? "ready" : "not ready"}</span></td>
                  <td class="num">${Units.count(Overview.leads(status))}</td>
                  <td class="num">${Units.count(status.replicas().size())}</td>
                @endif
              </tr>
            @endfor
          </tbody>
        </table></div>
      </section>
    </div>
  @endif
  @if(view.mirrorFailure().isPresent())
    <section class="card">
      <h2>Mirrored topics</h2>
      @template.parts.report(view.mirrorFailure().get())
    </section>
  @elseif(!view.mirrors().isEmpty())
    <section class="card">
      <h2>Mirrored topics <span class="muted">${Units.count(view.mirrors().size())}</span></h2>
      <div class="scroll"><table>
        <thead><tr><th>Topic</th><th>State</th><th class="num">Lag</th><th class="num">Behind</th><th class="gap">Problem</th></tr></thead>
        <tbody>
          @for(MirrorLag lag : view.mirrors().stream().limit(Overview.MAX_ROWS).toList())
            <tr>
              <td class="name"><a href="${Links.to("topics", lag.topic())}">${lag.topic()}</a></td>
              <td><span class="badge ${lag.stopped() > 0 || !lag.running() ? "bad" : lag.problems().isEmpty() ? "ok" : "warn"}">${lag.state()}</span></td>
              <td class="num">${Units.count(lag.records())}</td>
              <td class="num">${Units.duration(java.time.Duration.ofMillis(lag.lagMs()))}</td>
              <td class="name gap">${lag.problems().isEmpty() ? "–" : lag.problems().get(0)}</td>
            </tr>
          @endfor
        </tbody>
      </table></div>
      @template.parts.command("raftlog mirror status")
    </section>
  @endif
  <div class="columns">
    @template.groups.behind(view.lags(), Overview.MAX_ROWS)
    <section class="card">
      <h2>Busiest topics <a href="/topics">All topics</a></h2>
      @if(cluster.topics().isEmpty())
        <div class="empty"><p>No topic to show.</p>@template.parts.command("raftlog topic create orders")</div>
      @else
        <div class="scroll"><table>
          <thead><tr><th>Topic</th><th class="num">Records/s</th><th class="num">Size</th></tr></thead>
          <tbody>
            @for(Topic topic : view.busiestTopics())
              <tr>
                <td class="name"><a href="${Links.to("topics", topic.name())}">${topic.name()}</a></td>
                <td class="num">${unknown ? "–" : Chart.abbreviate(cluster.rates().of(topic.name()))}</td>
                <td class="num">${unknown ? "–" : Units.bytes(view.bytesOf(topic))}</td>
              </tr>
            @endfor
          </tbody>
        </table></div>
      @endif
    </section>
  </div>
</div>

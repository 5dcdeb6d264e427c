@import io.raftlog.tools.admin.cluster.HealthView
@import io.raftlog.tools.console.watch.ClusterSnapshot
@import java.util.Optional
@param Optional<ClusterSnapshot> cluster
<a id="status" class="status" href="/" hx-swap-oob="morph">
  @if(cluster.isEmpty())
    <span class="badge">Status unknown</span>
  @else
    <span class="muted wide-only">${cluster.get().clusterId()}</span>
    @if(!cluster.get().denied())
      !{HealthView health = cluster.get().health();}
      !{boolean all = cluster.get().allTopics();}
      <span class="badge ${!health.healthy() ? "bad" : all ? "ok" : ""}">${!health.healthy() ? "Not healthy" : all ? "Healthy" : "Health unknown"} · ${health.nodesReady()}/${health.nodes()} nodes</span>
    @endif
  @endif
</a>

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
      <span class="badge ${health.healthy() ? "ok" : "bad"}">${health.healthy() ? "Healthy" : "Not healthy"} · ${health.nodesReady()}/${health.nodes()} nodes</span>
    @endif
  @endif
</a>

@import io.raftlog.tools.console.nodes.NodeView
@param NodeView node
!{String trouble = node.node().trouble();}
<span class="badge ${trouble.isEmpty() ? "ok" : node.node().silent() ? "bad" : "warn"}">${trouble.isEmpty() ? "ready" : trouble}</span>
@if(!node.membership().isEmpty())<span class="badge info">${node.membership()}</span>@endif
@if(node.member().maintenanceUntil().isPresent())<span class="badge info" title="until ${node.member().maintenanceUntil().get().toString()}">maintenance</span>@endif

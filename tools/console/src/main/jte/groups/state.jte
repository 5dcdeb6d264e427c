@import io.raftlog.client.admin.GroupState
@import io.raftlog.tools.console.web.Cells
@param GroupState state
<span class="badge ${state == GroupState.STABLE ? "ok" : state == GroupState.EMPTY ? "" : "warn"}">${Cells.label(state)}</span>

@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.admin.cluster.RaftGroup
@import io.raftlog.tools.admin.cluster.RaftGroup.Role
@import io.raftlog.tools.console.raft.GroupRow
@param GroupRow.Cell cell
@param boolean single = true
!{Role role = cell.role(); String lag = Units.count(cell.entriesBehind()) + " behind";}
@if(role.isMissing() || role == Role.LEADERLESS || role == Role.JOINING)
  <span class="replica ${role == Role.JOINING ? "info" : role == Role.OPENING || role == Role.LEADERLESS ? "warn" : "bad"}">${RaftGroup.words(role)}</span>
@elseif(cell.lags())
  <span class="replica warn">${lag}</span>
@elseif(role == Role.LEADER)
  <span class="replica leader">${single ? "leader" : "leads " + Units.count(cell.leads())}</span>
@elseif(role == Role.OBSERVER || role == Role.LEAVING)
  <span class="replica outline">${RaftGroup.words(role)}</span>
@else
  <span class="replica follower" role="img" aria-label="follower" title="follower">@if(cell.entriesBehind() > 0)<small>${lag}</small>@endif</span>
@endif

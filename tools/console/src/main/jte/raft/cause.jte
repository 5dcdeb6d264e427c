@import io.raftlog.client.admin.Election
@import io.raftlog.tools.admin.cluster.RaftGroup
@import io.raftlog.tools.console.raft.ElectionWave
@param Election.Cause cause
<span class="badge ${ElectionWave.tone(cause)}">${RaftGroup.words(cause)}</span>

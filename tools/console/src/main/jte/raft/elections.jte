@import io.raftlog.client.admin.Election
@import io.raftlog.protocol.StatusLimits
@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.admin.cluster.RaftGroup
@import io.raftlog.tools.console.raft.*
@param RaftPage.Elections view
<div id="elections" class="stack" hx-swap-oob="morph">
  <section class="card">
    <h2>Timeline <span class="muted">how many groups each node took over, and from whom</span></h2>
    @template.raft.timeline(view.picture())
  </section>
  <section class="card">
    <h2>Elections <span class="muted">each node reports the last ${StatusLimits.MAX_ELECTIONS} that it has won since it started</span></h2>
    <div class="scroll"><table>
      <thead><tr><th>When</th><th>Group</th><th class="num">Term</th><th>Cause</th><th>Former leader</th><th>New leader</th><th class="num">After its last heartbeat</th></tr></thead>
      <tbody>
        @for(Election election : view.elections().rows())
          <tr>
            <td><time datetime="${election.time().toString()}" title="${election.time().toString()}">${view.picture().ago(election.time())}</time></td>
            <td class="name">${RaftGroup.nameOf(election)}</td>
            <td class="num">${election.term()}</td>
            <td>@template.raft.cause(election.cause())</td>
            <td>@if(election.formerLeader().isPresent())@template.nodes.link(election.formerLeader().getAsInt())@else–@endif</td>
            <td>@template.nodes.link(election.leader())</td>
            <td class="num">${election.silence().map(Units::duration).orElse("–")}</td>
          </tr>
        @endfor
      </tbody>
    </table></div>
    @template.parts.paging(view.elections())
  </section>
  <dl class="card facts">
    <dt>@template.raft.cause(Election.Cause.FAILOVER)</dt><dd>The former leader was suspected, because its process had ended or its heartbeats had stopped.</dd>
    <dt>@template.raft.cause(Election.Cause.TRANSFER)</dt><dd>The former leader handed over, for example to balance the leaders or before it stopped.</dd>
    <dt>@template.raft.cause(Election.Cause.TIMEOUT)</dt><dd>The election timer expired, or the former leader stepped down.</dd>
    <dt>@template.raft.cause(Election.Cause.STARTUP)</dt><dd>The group is new, or the replica had just been opened.</dd>
  </dl>
</div>

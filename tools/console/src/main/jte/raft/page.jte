@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.admin.cluster.RaftGroup.Condition
@import io.raftlog.tools.console.raft.*
@param RaftPage view
!{RaftPicture picture = view.picture(); int all = picture.groups().size(); long led = picture.betterThan(Condition.NO_LEADER); long whole = picture.betterThan(Condition.UNDER_REPLICATED); ElectionWave failover = picture.lastFailover().orElse(null);}
@if(view.topic().isEmpty())
  <div id="raft" class="stack" hx-swap-oob="morph">
    @if(picture.isAllSilent())
      <div class="callout bad"><p><strong>No node responds to the console.</strong> The groups may have leaders that it cannot see.</p></div>
    @endif
    <dl class="stats raft-stats">
      <div><dt>Groups with a leader</dt><dd class="${led < all ? "bad" : null}">${Units.count(led)} <small>of ${Units.count(all)}</small></dd></div>
      <div><dt>With all their replicas</dt><dd class="${whole < all ? "warn" : null}">${Units.count(whole)} <small>of ${Units.count(all)}</small></dd></div>
      <div><dt>Largest lag</dt><dd>${picture.isAllSilent() ? "–" : Units.count(picture.largestLag())} <small>log ${picture.largestLag() == 1 ? "entry" : "entries"}</small></dd></div>
      <div title="From the last heartbeat of the failed node until the last of its groups had a new leader"><dt>Last failover took</dt>
        @if(failover == null)
          <dd>– <small>none reported</small></dd>
        @else
          <dd>${Units.duration(failover.silence().orElseThrow())} <small>${picture.ago(failover.time())}</small></dd>
        @endif
      </div>
    </dl>
    @template.raft.picture(picture)
  </div>
@endif
<section class="card">
  <div class="raft-head">
    <h2>Raft groups <span class="muted">the worst first</span></h2>
    <span class="legend wide-only" aria-hidden="true"><span class="replica follower"></span> follower</span>
    <form action="/raft" role="search">
      @if(!view.topic().isEmpty())<input type="hidden" name="topic" value="${view.topic()}">@endif
      <input type="search" name="q" value="${view.search()}" placeholder="Filter by name" aria-label="Filter the groups by name">
    </form>
  </div>
  <div id="raft-groups" hx-swap-oob="morph">
    @if(view.rows().total() == 0)
      <div class="empty"><p>No Raft group matches. <a href="/raft">Show all</a></p></div>
    @else
      @template.raft.groups(picture, view.rows().rows())
      @template.parts.paging(view.rows())
      @if(all == 1)
        <div class="empty"><p>Each partition of a topic is a Raft group of its own.</p>@template.parts.command("raftlog topic create orders")</div>
      @endif
    @endif
  </div>
</section>

@import io.raftlog.client.admin.GroupRebalance
@import io.raftlog.client.admin.QueueCounts
@import io.raftlog.protocol.Names
@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.admin.group.GroupView
@import io.raftlog.tools.console.groups.GroupPage
@import io.raftlog.tools.console.web.*
@import java.time.Duration
@import java.util.Optional
@param GroupPage view
!{GroupView group = view.group(); var slow = group.why().slowRecord().orElse(null); QueueCounts queue = group.queue().orElse(null);}
<div id="group" class="stack" hx-swap-oob="morph">
  @if(!group.why().problem().isEmpty())
    <div class="callout warn">
      <p><strong>Why it is behind:</strong> ${Names.escaped(group.why().problem())}.</p>
      @if(slow != null)
        <p>In progress for ${Units.duration(slow.since())}: @template.groups.record(view.recordLink(slow.partition().topic(), slow.partition().partition(), slow.offset()), "record " + slow.offset() + " of " + slow.partition())</p>
      @endif
    </div>
  @endif
  @if(queue != null && queue.dead() > 0)
    <div class="callout warn">
      <p><strong>The queue has dead records.</strong> @if(view.access().includes(Access.RECORDS))<a href="${view.link("dead")}">See and retry them</a>.@else See them with <code>${view.command("group dead")}</code>, and retry them with <code>${view.command("group retry")}</code>.@endif</p>
    </div>
  @endif
  @if(queue != null)
    <dl class="stats">
      <div><dt>Waiting</dt><dd>${Units.count(queue.waiting())}</dd></div>
      <div><dt>In flight</dt><dd>${Units.count(queue.inFlight())}</dd></div>
      <div><dt>Delayed</dt><dd>${Units.count(queue.delayed())}</dd></div>
      <div><dt>Dead</dt><dd>${Units.count(queue.dead())}</dd></div>
    </dl>
  @endif
  <dl class="stats">
    <div><dt>${queue == null ? "Behind" : "Age of the oldest"}</dt><dd>${Cells.duration(view.lag().behind())}</dd></div>
    <div><dt>Lag</dt><dd>@if(group.lagRecords().isPresent())${Cells.count(group.lagRecords())} <small>records</small>@else unknown @endif</dd></div>
    <div><dt>Catches up in</dt><dd>@if(group.lagRecords().orElse(1) == 0)<small>it has caught up</small>@elseif(view.lag().caughtUpIn().isPresent())~${Cells.duration(view.lag().caughtUpIn())}@else<small>${group.members().isEmpty() ? "no member is running" : "no estimate, or not gaining"}</small>@endif</dd></div>
    <div><dt>Members</dt><dd>${Units.count(group.members().size())}</dd></div>
  </dl>
  <div class="columns wide-first">
    <section class="card">
      <h2>Lag</h2>
      @if(view.chart().isPresent())
        @template.parts.chart(view.chart().get())
      @else
        <div class="empty"><p>The lag is unknown, because the leader of a partition does not respond, or a topic is hidden from you.</p></div>
      @endif
    </section>
    <section class="card">
      <h2>Group</h2>
      <dl class="facts">
        <dt>State</dt><dd>@template.groups.state(group.state())</dd>
        <dt>Group epoch</dt><dd>${group.epoch()}</dd>
        <dt>Assignor</dt><dd>${group.assignor().isEmpty() ? Cells.NONE : Cells.id(group.assignor())}</dd>
        <dt>Coordinator</dt><dd><a href="${Links.to("nodes", group.coordinator())}">node ${group.coordinator()}</a></dd>
        <dt>Heartbeat interval</dt><dd>${Units.duration(Duration.ofMillis(group.heartbeatIntervalMs()))}</dd>
        <dt>Session timeout</dt><dd>${Units.duration(Duration.ofMillis(group.sessionTimeoutMs()))}</dd>
      </dl>
    </section>
  </div>
  <section class="card">
    <h2>Partitions @if(group.partitions().size() > Paging.PAGE_SIZE)<span class="muted">the largest lag first</span>@endif</h2>
    @if(group.partitions().isEmpty())
      <div class="empty"><p>No partition to show for this group.</p></div>
    @elseif(queue != null)
      <div class="scroll"><table>
        <thead><tr><th>Partition</th><th class="num">Waiting</th><th class="num">In flight</th><th class="num">Delayed</th><th class="num">Dead</th><th class="num">Oldest</th><th class="gap">State</th></tr></thead>
        <tbody>
          @for(GroupView.Partition each : view.partitions().rows())
            <tr>
              <td class="name"><a href="${Links.to("topics", each.topic())}">${each.topic()}</a>/${each.partition()}</td>
              <td class="num">${each.count(QueueCounts::waiting)}</td>
              <td class="num">${each.count(QueueCounts::inFlight)}</td>
              <td class="num">${each.count(QueueCounts::delayed)}</td>
              <td class="num">${each.count(QueueCounts::dead)}</td>
              <td class="num">${Cells.duration(each.behindMs().map(Duration::ofMillis))}</td>
              <td class="gap"><span class="badge wraps ${each.state().equals("ok") ? "ok" : "warn"}">${Names.escaped(each.state())}</span></td>
            </tr>
          @endfor
        </tbody>
      </table></div>
      @template.parts.paging(view.partitions())
    @else
      <div class="scroll"><table>
        <thead><tr><th>Partition</th><th class="num">Committed</th><th class="num">End</th><th class="num">Lag</th><th class="num">Behind</th><th class="gap">Member</th><th>Working on</th><th>State</th></tr></thead>
        <tbody>
          @for(GroupView.Partition each : view.partitions().rows())
            <tr>
              <td class="name"><a href="${Links.to("topics", each.topic())}">${each.topic()}</a>/${each.partition()}</td>
              <td class="num">${Cells.offset(each.committed())}</td>
              <td class="num">${Cells.offset(each.end())}</td>
              <td class="num">${each.lag().isPresent() ? Cells.count(each.lag()) : "unknown"}</td>
              <td class="num">${Cells.duration(each.behindMs().map(Duration::ofMillis))}</td>
              <td class="name gap">${each.member() == null ? Cells.NONE : Cells.id(each.member())}</td>
              <td class="nowrap">
                @if(each.inFlightOffset().isPresent())
                  @template.groups.record(view.recordLink(each.topic(), each.partition(), each.inFlightOffset().get()), "record " + each.inFlightOffset().get())
                @else
                  ${Cells.NONE}
                @endif
              </td>
              <td><span class="badge wraps ${each.state().equals("ok") ? "ok" : "warn"}">${Names.escaped(each.state())}</span></td>
            </tr>
          @endfor
        </tbody>
      </table></div>
      @template.parts.paging(view.partitions())
    @endif
  </section>
  @if(!view.members().isEmpty())
    <section class="card">
      <h2>Members @if(view.members().size() < group.members().size())<span class="muted">the first ${view.members().size()}; all: <code>raftlog group members</code></span>@endif</h2>
      <div class="scroll"><table>
        <thead><tr><th>Member</th><th>Host</th><th>Partitions</th><th class="num">Member epoch</th><th class="num">Last heartbeat</th><th class="num">Idle for</th></tr></thead>
        <tbody>
          @for(GroupView.Member each : view.members())
            <tr>
              <td class="name">${Cells.id(each.name())}</td>
              <td>${each.member().host().replaceFirst("^/", "")}</td>
              <td class="name">@template.parts.partitions(each.member().assigned())</td>
              <td class="num">${each.member().epoch()}</td>
              <td class="num">${each.member().heartbeatAge().map(age -> Units.duration(age) + " ago").orElse(Cells.NONE)}</td>
              <td class="num">${Cells.duration(Optional.of(each.member().idle()))}</td>
            </tr>
          @endfor
        </tbody>
      </table></div>
    </section>
  @endif
  @if(!view.rebalances().isEmpty())
    <section class="card">
      <h2>Rebalances <span class="muted">newest first</span></h2>
      <div class="scroll"><table>
        <thead><tr><th>Time</th><th>Cause</th><th class="wide-only">What happened</th><th class="num">Epoch</th><th class="num">Members</th><th class="num">Partitions moved</th><th class="num">Settled after</th></tr></thead>
        <tbody>
          @for(GroupRebalance each : view.rebalances())
            <tr>
              <td class="nowrap">${Cells.time(each.at())}</td>
              <td><span class="badge ${GroupPage.isFailure(each.cause()) ? "warn" : ""}">${Cells.label(each.cause())}</span></td>
              <td class="name wide-only muted">${Names.escaped(each.detail())}</td>
              <td class="num">${each.epoch()}</td>
              <td class="num">${each.members()}</td>
              <td class="num">${each.partitionsMoved() < 0 ? Cells.NONE : Units.count(each.partitionsMoved())}</td>
              <td class="num">${Cells.duration(each.settledAfter())}</td>
            </tr>
          @endfor
        </tbody>
      </table></div>
    </section>
  @endif
</div>
@if(view.access().includes(Access.CHANGE))
  <section class="card changes">
    <h2>Change the group <span class="muted">Stop its members first. Each change shows its plan before it is applied.</span></h2>
    <form id="reset" method="post" action="${view.link("reset")}">
      <div><h3>Reset offsets</h3><p class="muted">Process records again, or leave them out.</p></div>
      <div class="row">
        <label>To
          <select name="to">
            <option value="start">the start</option>
            <option value="end">the end</option>
            <option value="time">a time</option>
            <option value="offset">an offset</option>
            <option value="shift">a shift</option>
          </select>
        </label>
        <label>Time, offset or shift<input name="value" size="16" placeholder="-1h, 2026-01-31, 500" autocomplete="off"></label>
        <label>Topic
          <select name="topic"><option value="">all</option>@for(String topic : view.topics())<option>${topic}</option>@endfor</select>
        </label>
        <label>Partitions<input name="partitions" size="4" placeholder="all" autocomplete="off"></label>
        <button>Plan the reset</button>
      </div>
    </form>
    <form id="undo" method="post" action="${view.link("undo")}">
      <div><h3>Undo the last reset</h3><p class="muted">Restore the offsets from before it.</p></div>
      <div class="row"><button>Plan the undo</button></div>
    </form>
    <form id="delete" method="post" action="${view.link("delete")}">
      <div><h3>Delete the group</h3><p class="muted">With its offsets and its history.</p></div>
      <div class="row"><button class="danger">Plan the deletion</button></div>
    </form>
  </section>
@endif

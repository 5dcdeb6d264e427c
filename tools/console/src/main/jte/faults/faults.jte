@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.cluster.LocalCluster.NodeReport
@import io.raftlog.tools.cluster.LocalCluster.NodeState
@import io.raftlog.tools.console.faults.*
@import io.raftlog.tools.console.web.Links
@import java.time.Duration
@import java.util.Locale
@param FaultsView view
!{var run = view.run().orElse(null); var phase = view.phase(); boolean locked = !view.mayChange() || view.needsShell();}
!{var leader = view.leader(); var repair = view.repair().orElse(null);}
<form method="post" action="/faults" hx-post="/faults" hx-swap="none" hx-sync="this:drop" hx-indicator="this">
<div id="faults" class="stack" hx-swap-oob="morph">
  <div class="callout warn" hidden="${!view.needsShell() || repair == null}">
    @if(view.needsShell() && repair != null)
      <p>No node can check your permission, because none is running. Use the shell:</p>
      @template.parts.command(repair.command())
    @endif
  </div>
  <ol class="steps">
    <li class="card">
      <button name="writer" value="${phase == WriterRun.Phase.FINISHED ? "start" : "stop"}" class="${phase == WriterRun.Phase.FINISHED ? "primary" : null}" disabled="${locked || phase == WriterRun.Phase.FINISHING}">${phase == WriterRun.Phase.FINISHED ? "Start writing" : phase == WriterRun.Phase.WRITING ? "Stop writing" : "Finishing"}</button>
      <p class="muted">${Units.count(WriterRun.RECORDS_PER_SECOND)} records/s for ${WriterRun.MAX_DURATION.toMinutes()} min. It replaces the topic @if(run == null)${WriterRun.TOPIC}@else<a href="${Links.to("topics", WriterRun.TOPIC)}">${WriterRun.TOPIC}</a>@endif.</p>
    </li>
    <li class="card">
      <button name="kill" value="${leader.orElse(0)}" class="danger" disabled="${locked || leader.isEmpty()}">Kill the leader</button>
      @if(leader.isPresent())
        <p class="muted">Node ${leader.getAsInt()} leads ${view.target()}.<br><code data-command>${view.command("kill", leader.getAsInt())}</code></p>
      @else
        <p class="muted">No node leads ${view.target()} now.</p>
      @endif
    </li>
    <li class="card">
      @if(repair == null)
        <button disabled>Bring it back</button>
        <p class="muted">${view.starting().map(what -> "Starting " + what + ".").orElse("All nodes are running.")}</p>
      @else
        <button name="${repair.name()}" value="${repair.value()}" disabled="${locked}">Bring it back</button>
        <p class="muted">${repair.reason()}<br><code data-command>${repair.command()}</code></p>
      @endif
    </li>
  </ol>
  <div class="stack" hidden="${view.startFailure().isEmpty() && (run == null || run.failure().isEmpty())}">
    @if(view.startFailure().isPresent())@template.parts.report(view.startFailure().get())@endif
    @if(run != null && run.failure().isPresent())@template.parts.report(run.failure().get())@endif
  </div>
  @template.faults.figures(run)
  <div class="columns wide-first">
    <section class="card stack">
      <h2>Writer</h2>
      @if(run == null)
        <div class="empty"><p>Start writing, then kill the leader.</p><p>The rate and each pause appear here. After each fault, all records are read back and compared with what was acknowledged.</p></div>
      @else
        @template.parts.chart(FaultsView.rateChart(run))
        <div class="low-chart">@template.parts.chart(FaultsView.pauseChart(run))</div>
      @endif
    </section>
    <section class="card stack">
      <h2>Leadership <span class="muted">groups led by each node</span></h2>
      @if(view.picture().isEmpty())
        <div class="empty"><p>No node responds.</p></div>
      @else
        @template.raft.diagram(view.picture().get())
      @endif
    </section>
  </div>
  <section class="card" hidden="${view.picture().isEmpty()}">
    <h2>Raft groups <a href="/raft">All groups</a></h2>
    @if(view.picture().isPresent())@template.raft.groups(view.picture().get(), view.groups())@endif
  </section>
  <div class="columns wide-first">
    <section class="card">
      <h2>Events <span class="muted">while writing, newest first</span></h2>
      @if(view.events().isEmpty())
        <p class="muted">No node has changed. Faults from the shell count too.</p>
      @else
        <table id="fault-events">
          <thead><tr><th>Event</th><th class="num">After</th><th class="num">Longest pause</th></tr></thead>
          <tbody>
            @for(AckTimeline.Event event : view.events())
              <tr><td>${event.label()}</td><td class="num">${Units.duration(Duration.ofMillis(event.atMs()))}</td><td class="num">${Units.duration(event.pause())}</td></tr>
            @endfor
          </tbody>
        </table>
      @endif
    </section>
    <section class="card processes">
      <h2>Processes</h2>
      @for(NodeReport node : view.nodes())
        <div class="row" role="group" aria-label="node ${node.id()}">
          <strong>node ${node.id()}</strong>
          <span class="badge ${node.state() == NodeState.RUNNING ? "ok" : node.state() == NodeState.PAUSED ? "warn" : "bad"}" title="${node.halted().map(note -> note.message()).or(() -> node.pid().map(pid -> "pid " + pid)).orElse(null)}">${node.state().name().toLowerCase(Locale.ROOT)}</span>
          <span class="actions">
            @for(NodeFaults.Action action : NodeFaults.Action.values())
              <button name="${action.verb()}" value="${node.id()}" class="small" disabled="${locked || !action.fits(node.state())}">${action.label()}</button><code data-command>${view.command(action.verb(), node.id())}</code>
            @endfor
          </span>
        </div>
      @endfor
      <p class="muted">Point at a button, or focus it, to see its command.</p>
    </section>
  </div>
</div>
</form>

@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.faults.*
@param WriterRun.Status run
!{var check = run == null ? null : run.check().orElse(null);}
<dl class="stats fault-figures">
  <div>
    <dt>Acknowledged</dt>
    <dd id="acknowledged">${run == null ? "–" : Units.count(run.timeline().acknowledged())}</dd>
    <dd><small>${run == null ? "on disk on a majority" : Units.count(run.failed()) + " sends failed"}</small></dd>
  </div>
  <div>
    <dt>Longest pause</dt>
    <dd id="pause">${run == null || run.timeline().events().isEmpty() ? "–" : Units.duration(run.timeline().longestPause())}</dd>
    <dd>
      @if(run != null && run.timeline().currentPause().toSeconds() > 0)
        <span class="badge bad">waiting for ${Units.duration(run.timeline().currentPause())}</span>
      @else
        <small>of any partition, since the first fault</small>
      @endif
    </dd>
  </div>
  <div id="check" class="${check == null ? null : check.verdict().passed() ? "ok" : "bad"}">
    <dt>Read back</dt>
    @if(check == null)
      <dd>–</dd>
      <dd><small>${run != null && run.checkPending() ? "checking" : "after each fault, and at the end"}</small></dd>
    @else
      !{var verdict = check.verdict();}
      <dd>${Units.count(verdict.lost())} lost · ${Units.count(verdict.duplicated())} duplicated · ${Units.count(verdict.outOfOrder())} out of order${verdict.altered() == 0 ? "" : " · " + Units.count(verdict.altered()) + " altered"}</dd>
      <dd><small>${verdict.passed() ? "passed" : "FAILED"} with ${Units.count(check.read())} records, ${FaultsView.coverage(run)}</small></dd>
      @for(String example : verdict.examples())<dd><small>${example}</small></dd>@endfor
    @endif
  </div>
</dl>

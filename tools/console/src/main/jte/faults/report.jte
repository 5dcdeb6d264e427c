@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.faults.VerifyPages
@import io.raftlog.tools.console.web.Links
@import io.raftlog.tools.admin.report.VerifyResult
@param VerifyPages.Report view
!{var result = view.result();}
<div class="callout ${VerifyPages.tone(result)}">
  @if(result.passed())
    <p><strong>Valid.</strong> The checker found no anomaly in what the clients saw.</p>
  @elseif(result.verdict().equals("invalid"))
    <p><strong>Invalid.</strong> The run found anomalies or problems.</p>
  @elseif(result.verdict().equals("vacuous"))
    <p><strong>Vacuous.</strong> The run did too little to be meaningful.</p>
  @else
    <p><strong>Unknown.</strong> The checker could not decide.</p>
  @endif
  @if(!result.passed())
    <ul>
      @for(var anomaly : result.anomalies().entrySet())<li>${anomaly.getKey()}: ${Units.count(anomaly.getValue())}×</li>@endfor
      @for(String example : result.examples())<li>${example}</li>@endfor
      @for(String problem : result.problems())<li>${problem}</li>@endfor
      @for(String reason : result.vacuous())<li>${reason}</li>@endfor
    </ul>
  @endif
</div>
<dl class="stats">
  <div><dt>Acknowledged</dt><dd>${Units.count(result.operations().acknowledged())}</dd></div>
  <div><dt>Outcome unknown</dt><dd>${Units.count(result.operations().unknown())}</dd></div>
  <div><dt>Refused</dt><dd>${Units.count(result.operations().refused())}</dd></div>
  <div><dt>Longest pause</dt><dd>${VerifyPages.seconds(result.longestGapMs() / 1e3)}</dd></div>
  <div><dt>Replica differences</dt><dd>@if(result.replicas().compared() == 0)<small>not compared</small>@else${result.replicas().differences()} <small>in ${Units.plural(result.replicas().compared(), "partition")}</small>@endif</dd></div>
</dl>
<section class="card stack">
  <h2>Timeline</h2>
  <div class="scroll" tabindex="0"><img class="verify-timeline" src="${Links.to("verify", view.name(), "timeline.svg")}" alt="The faults of the table below, and the acknowledged sends per second"></div>
  <p class="muted">A fault's bar is solid while it lasts, and faint until the cluster has recovered. Below are the acknowledged sends per second. A mark under the axis shows unknown outcomes.</p>
</section>
<section class="card">
  <h2>Faults</h2>
  @if(result.timeline().isEmpty())
    <p class="muted">This run injected no fault.</p>
  @else
    <div class="scroll"><table>
      <thead><tr><th class="num">At</th><th>Fault</th><th class="num">Lasted</th><th class="num">Recovery</th></tr></thead>
      <tbody>
        @for(VerifyResult.FaultResult fault : result.timeline())
          <tr>
            <td class="num">${VerifyPages.seconds(fault.startSeconds())}</td>
            <td class="name">${fault.fault()} @if(!fault.effective())<span class="badge">no effect</span>@endif @if(!fault.problem().isEmpty())<span class="badge bad">problem</span> ${fault.problem()}@endif</td>
            <td class="num">${VerifyPages.seconds(fault.durationSeconds())}</td>
            <td class="num">${VerifyPages.seconds(fault.recoverySeconds())}</td>
          </tr>
        @endfor
      </tbody>
    </table></div>
  @endif
</section>
<section class="card">
  <h2>Repeat it</h2>
  <pre>${view.repro()}</pre>
</section>

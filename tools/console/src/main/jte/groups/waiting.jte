@import io.raftlog.tools.console.watch.GroupLags
@param GroupLags lags
@if(lags.failure().isPresent())
  @template.parts.report(lags.failure().get())
@else
  <div class="empty"><p>Waiting for the group coordinator.</p></div>
@endif

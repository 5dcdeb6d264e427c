@import io.raftlog.tools.console.web.Exchange
@param Exchange.Failure failure
@template.parts.report(failure.error())
@if(failure.retries())
  <p class="muted" data-reload-on-success>This page tries again by itself.</p>
@else
  <p><button type="button" data-back>Go back</button></p>
@endif

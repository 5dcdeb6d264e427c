@import io.raftlog.tools.admin.output.ErrorReport
@param ErrorReport error
<div class="callout bad" role="alert">
  <p>@if(!error.code().isEmpty())<strong class="mono">${error.code()}</strong> @endif${error.message()}</p>
  @for(String line : error.advice())<p class="advice">${line}</p>@endfor
</div>

@import io.raftlog.tools.console.web.Plan
@import java.util.List
@param Plan plan
<form class="card stack" method="post" action="${plan.action()}">
  <h2>Plan <span class="badge">nothing has changed yet</span></h2>
  <p>${plan.summary()}</p>
  @if(!plan.rows().isEmpty())
    <div class="scroll"><table>
      <thead><tr>@for(String column : plan.columns())<th>${column}</th>@endfor</tr></thead>
      <tbody>@for(List<String> row : plan.rows())<tr>@for(String cell : row)<td>${cell}</td>@endfor</tr>@endfor</tbody>
    </table></div>
  @endif
  @for(var field : plan.fields().entrySet())
    @for(String value : field.getValue())<input type="hidden" name="${field.getKey()}" value="${value}">@endfor
  @endfor
  @if(plan.confirm() != null)
    <label class="narrow"><span>Type <strong class="mono">${plan.confirm()}</strong> to confirm</span><input name="confirm" autocomplete="off" autocapitalize="none" autofocus></label>
  @endif
  <div class="row">
    <button class="${plan.confirm() == null ? "primary" : "danger"}" name="apply" value="true">Apply</button>
    <a class="button" href="${plan.cancel()}">Cancel</a>
  </div>
</form>

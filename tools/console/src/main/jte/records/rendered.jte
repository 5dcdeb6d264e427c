@import io.raftlog.tools.console.records.Rendered
@param Rendered rendered
@param String ifNull
@if(rendered.kind() == Rendered.Kind.NULL)<span class="badge">${ifNull}</span>@elseif(rendered.kind() == Rendered.Kind.EMPTY)<span class="badge">empty</span>@else@for(Rendered.Token token : rendered.tokens())@if(token.style().isEmpty())${token.text()}@else<span class="json-${token.style()}">${token.text()}</span>@endif@endfor@if(rendered.isCut())<span class="muted">…</span>@endif@endif
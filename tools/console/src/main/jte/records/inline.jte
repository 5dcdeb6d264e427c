@import io.raftlog.tools.console.records.Rendered
@param Rendered rendered
@param String ifNull
@if(rendered.kind() == Rendered.Kind.BINARY)<span class="badge">hex</span> @endif@template.records.rendered(rendered, ifNull)
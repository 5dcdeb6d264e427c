@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.records.Rendered
@param String title
@param Rendered rendered
@param String ifNull
@param String download
<section class="card">
  <h2>${title}
    @if(rendered.size() > 0)
      <span class="muted">${rendered.kind() == Rendered.Kind.JSON ? "JSON" : rendered.kind() == Rendered.Kind.TEXT ? "Text" : "Binary"} · ${Units.bytes(rendered.size())}</span>
      @if(rendered.isCut())<span class="badge warn">Cut at 64 KiB</span>@endif
      <a href="${download}">Download</a>
    @endif
  </h2>
  <pre class="payload ${rendered.kind() == Rendered.Kind.BINARY ? "hex" : ""}" tabindex="0"><code>@template.records.rendered(rendered, ifNull)</code></pre>
</section>

@import io.raftlog.tools.console.web.*
@import java.util.Locale
@param Layout layout
<!DOCTYPE html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <meta name="htmx-config" content='{"allowEval":false,"allowScriptTags":false,"includeIndicatorStyles":false,"historyEnabled":false,"timeout":90000}'>
  <title>${layout.page().title()} · raftlog</title>
  <link rel="icon" href="/assets/logo.svg">
  <link rel="stylesheet" href="/assets/console.css">
  <script src="/assets/htmx.js"></script>
  <script src="/assets/console.js"></script>
</head>
<body hx-ext="morph">
  <a class="skip" href="#main">Skip to the content</a>
  <aside class="sidebar">
    <a class="brand" href="/"><img src="/assets/logo.svg" alt="" width="26" height="26">raftlog</a>
    @if(!layout.sections().isEmpty())
      <nav aria-label="Sections">
        @for(Section section : layout.sections())
          <a href="${section.path()}" aria-current="${layout.isCurrent(section) ? "page" : null}">@template.parts.icon(section.title().toLowerCase(Locale.ROOT))${section.title()}</a>
        @endfor
      </nav>
    @endif
    <div class="account">
      @if(!layout.sections().isEmpty() && layout.access() != Access.CHANGE)
        <span class="badge" title="console.access=${layout.access().label()}">read-only</span>
      @endif
      @if(!layout.user().isEmpty())
        <form method="post" action="/logout"><button class="quiet">Log out ${layout.user()}</button></form>
      @endif
      <button class="quiet" type="button" data-theme-toggle aria-label="Switch between light and dark">@template.parts.icon("theme")<span class="wide-only">Theme</span></button>
    </div>
  </aside>
  <main id="main" tabindex="-1">
    <header class="page-head">
      <div>
        @if(!layout.page().parents().isEmpty())
          <nav class="crumbs" aria-label="Breadcrumbs">@for(Response.Link parent : layout.page().parents())<a href="${parent.href()}">${parent.text()}</a>@endfor</nav>
        @endif
        <h1>${layout.page().title()}</h1>
      </div>
      @if(!layout.sections().isEmpty())
        @template.parts.status(layout.cluster())
        <div id="poll" hidden hx-get="${layout.pollUrl()}" hx-trigger="${layout.pollTrigger()}" hx-swap="none" hx-sync="this:drop" hx-request='{"timeout":25000}'></div>
      @endif
    </header>
    <p id="stale" class="callout warn" role="status" hidden></p>
    @if(!layout.peers().isEmpty())
      <p id="peers" class="muted">Another node may know more:@for(Response.Link peer : layout.peers()) <a href="${peer.href()}">${peer.text()}</a>@endfor</p>
    @endif
    @if(!layout.caveat().isEmpty())
      <p class="callout">A partial view: ${layout.caveat()}.</p>
    @endif
    @if(!layout.message().isEmpty())
      <p class="callout ok" role="status">${layout.message()}</p>
    @endif
    ${layout.content()}
    @if(!layout.page().command().isEmpty())
      <footer class="page-foot"><span>From the shell</span>@template.parts.command(layout.page().command())</footer>
    @endif
  </main>
</body>
</html>

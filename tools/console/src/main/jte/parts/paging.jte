@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.web.Paging
@param Paging<?> paging
@if(paging.total() > paging.rows().size())
  <nav class="paging" aria-label="Pages">
    <span class="muted">${Units.count(paging.first() + 1)} to ${Units.count(paging.first() + paging.rows().size())} of ${Units.count(paging.total())}</span>
    @if(paging.first() > 0)<a class="button" rel="prev" href="${paging.link(-1)}">Previous</a>@endif
    @if(paging.first() + paging.rows().size() < paging.total())<a class="button" rel="next" href="${paging.link(1)}">Next</a>@endif
  </nav>
@endif

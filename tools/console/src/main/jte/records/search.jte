@import io.raftlog.tools.console.records.*
@import io.raftlog.tools.console.web.Links
@param SearchPage page
!{SearchForm form = page.form(); SearchPage.Rows rows = page.rows();}
!{String path = Links.to("topics", form.topic(), "records");}
<form class="card stack search" action="${path}" role="search">
  <input type="hidden" name="order" value="${form.order()}">
  <div class="row">
    <input class="grow mono" type="search" name="where" value="${form.where()}" aria-label="Filter" placeholder="Search keys, values and headers, or try key=ann or /order/total&gt;100" autocomplete="off" spellcheck="false">
    <button class="primary">Search</button>
    @if(page.mayWrite())<a class="button" href="${path}/new">Write a record</a>@endif
  </div>
  <details open="${page.error() != null || !(form.partition() + form.from() + form.to()).isEmpty()}">
    <summary>Partitions, time range and filter syntax</summary>
    <div class="columns">
      <div class="stack">
        <div class="row">
          <label>Partitions (0 to ${page.partitions() - 1})<input name="partition" value="${form.partition()}" placeholder="all" size="14"></label>
          @if(!form.isLive())
            <label>From<input name="from" value="${form.from()}" placeholder="start" size="16"></label>
            <label>To, exclusive<input name="to" value="${form.to()}" placeholder="end" size="16"></label>
          @endif
        </div>
        <p class="muted">Separate partitions with commas.@if(!form.isLive()) A position is an offset, <code>-100</code> before the end, <code>@-1h</code> ago, or a time in UTC such as <code>@2026-01-31T10:00</code>.@endif</p>
      </div>
      <dl class="facts">
        <dt><code>"timed out"</code></dt><dd>anywhere in the record, ignoring case</dd>
        <dt><code>key=ann</code></dt><dd>also <code>value=</code> and <code>header.NAME=</code></dd>
        <dt><code>/order/total&gt;100</code></dt><dd>a field of a JSON value; also <code>= != &lt; &lt;= &gt;=</code></dd>
        <dt><code>/user/name~^a.*n$</code></dt><dd>a regular expression (RE2)</dd>
        <dt><code>timeout -key=test</code></dt><dd>all terms must match; <code>-</code> negates one</dd>
      </dl>
    </div>
  </details>
</form>
@if(rows == null)
  @template.parts.report(page.error())
@else
  @if(form.isLive())@template.records.cursor(rows)@else@template.records.uncommitted(rows)@endif
  <section class="card">
    <div class="results-head">
      <nav class="tabs" aria-label="Order">
        @for(String order : java.util.List.of("newest", "oldest", "live"))
          <a href="${form.withOrder(order).link()}" aria-current="${order.equals(form.order()) ? "page" : null}">${order.equals("live") ? "Live tail" : order.equals("newest") ? "Newest first" : "Oldest first"}</a>
        @endfor
      </nav>
      @if(form.isLive())
        <div class="tail-controls"><label><input id="tail-paused" type="checkbox">Pause</label><span class="badge ok live">● Live</span></div>
        <div id="tail" hidden hx-get="${rows.next()}" hx-include="#tail-cursor" hx-trigger="every 1s" hx-target="#records" hx-swap="afterbegin" hx-sync="this:drop"></div>
      @endif
    </div>
    <table class="records">
      <thead><tr><th>Timestamp (UTC)</th><th class="num">Partition</th><th class="num">Offset</th><th>Key</th><th>Value</th></tr></thead>
      <tbody id="records">
        @if(form.isLive())
          @for(Row row : rows.rows())@template.records.row(row)@endfor
        @else
          @template.records.rows(rows)
        @endif
      </tbody>
    </table>
    @if(form.isLive())<p class="empty">New records appear at the top. The page keeps the latest 500.</p>@endif
  </section>
@endif

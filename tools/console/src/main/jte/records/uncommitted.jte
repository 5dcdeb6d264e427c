@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.records.SearchPage
@param SearchPage.Rows rows
@if(!rows.uncommitted().isEmpty())
  <p class="callout info">An <a href="/transactions">open transaction</a> hides the end of ${Units.plural(rows.uncommitted().size(), "partition")} until it ends. Offsets hidden: ${Units.count(rows.hiddenOffsets())}.</p>
@endif

@import io.raftlog.tools.console.records.SearchPage
@param SearchPage.Rows rows
<div id="tail-cursor" hx-swap-oob="true" hidden="${rows.uncommitted().isEmpty()}">
  <input type="hidden" name="cursor" value="${rows.cursor()}">
  @template.records.uncommitted(rows)
</div>

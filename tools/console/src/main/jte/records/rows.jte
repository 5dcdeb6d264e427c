@import io.raftlog.protocol.ShellCommand
@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.records.*
@import io.raftlog.tools.console.web.Links
@param SearchPage.Rows rows
!{long total = rows.searched() + rows.remaining();}
@for(Row row : rows.rows())@template.records.row(row)@endfor
<tr id="progress">
  <td colspan="5">
    @if(total == 0 && !rows.form().isNarrowed())
      <div class="empty"><p>This topic has no records to read.</p>@template.parts.command(ShellCommand.of("produce", rows.form().topic()).toString())</div>
    @elseif(rows.found() == 0 && rows.remaining() == 0)
      <div class="empty" role="status"><p><strong>No record matches.</strong> Searched ${Units.count(total)} of ${Units.count(total)} offsets.</p><a href="${Links.to("topics", rows.form().topic(), "records")}">Show all records</a></div>
    @else
      <div class="search-progress">
        <span role="status"><strong>${Units.count(rows.found())} ${rows.found() == 1 ? "result" : "results"}</strong> · searched ${Units.count(rows.searched())} of ${Units.count(total)} offsets</span>
        @if(rows.remaining() > 0)
          <progress max="${total}" value="${rows.searched()}" aria-label="Offsets searched"></progress>
          <button id="continue" type="button" hx-get="${rows.next()}" hx-trigger="${rows.continues() ? "load, click" : "click"}" hx-target="#progress" hx-swap="outerHTML" hx-sync="this:drop"><span class="idle">Continue</span><span class="busy">Searching…</span></button>
        @endif
      </div>
    @endif
  </td>
</tr>

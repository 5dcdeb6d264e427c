@import io.raftlog.tools.console.groups.GroupRow
@import io.raftlog.tools.console.web.Cells
@import java.util.List
@param List<GroupRow> rows
<div class="scroll"><table>
  <thead><tr><th>Group</th><th>State</th><th class="num">Lag in records</th><th class="num">Behind</th></tr></thead>
  <tbody>
    @for(GroupRow row : rows)
      <tr>
        <td class="name"><a href="${row.link()}">${row.name()}</a></td>
        <td>@template.groups.state(row.group().state())</td>
        <td class="num">${row.records().isPresent() ? Cells.count(row.records()) : "unknown"}</td>
        <td class="num">${Cells.duration(row.behind())}</td>
      </tr>
    @endfor
  </tbody>
</table></div>

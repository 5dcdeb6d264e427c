@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.records.*
@param Row row
<tr class="record">
  <td class="time">${row.time()}</td>
  <td class="num partition">${row.offsets().partition()}</td>
  @if(row.skipped().isEmpty())
    <td class="num offset"><a href="${row.link()}" aria-label="Partition ${row.offsets().partition()}, offset ${row.offsets().from()}">${row.offsets().from()}</a></td>
    <td class="mono key">@template.records.inline(row.key(), "no key")</td>
    <td class="mono value">@template.records.inline(row.value(), "tombstone")@if(row.headers() > 0) <span class="badge">${Units.plural(row.headers(), "header")}</span>@endif</td>
  @else
    <td class="num offset">${row.offsets().from()}@if(row.offsets().size() > 1)–${row.offsets().to() - 1}@endif</td>
    <td class="value" colspan="2"><span class="badge warn">Skipped</span> ${row.skipped()}</td>
  @endif
</tr>

@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.records.*
@param SearchPage.Rows rows
@for(Row row : rows.rows())@template.records.row(row)@endfor
@if(rows.remaining() > 0)
  <tr class="gap"><td colspan="5"><span class="badge warn">Skipped</span> ${Units.count(rows.remaining())} older ${rows.remaining() == 1 ? "offset" : "offsets"}, to keep up with the writers</td></tr>
@endif
<template>@template.records.cursor(rows)</template>

@import io.raftlog.tools.console.groups.GroupRow
@import io.raftlog.tools.console.watch.GroupLags
@import java.util.List
@param GroupLags lags
@param int maxRows
!{var groups = lags.groups();}
!{var rows = GroupRow.totals(groups.orElse(List.of())).filter(GroupRow::lags).sorted(GroupRow.BY_TIME).limit(maxRows).toList();}
<section class="card">
  <h2>Groups furthest behind <a href="/groups">All groups</a></h2>
  @if(groups.isEmpty())
    @template.groups.waiting(lags)
  @elseif(groups.get().isEmpty())
    <div class="empty"><p>No consumer group to show.</p>@template.parts.command("raftlog consume orders -g billing")</div>
  @elseif(rows.isEmpty())
    <div class="empty"><p>No group with lag to show.</p></div>
  @else
    @template.groups.table(rows)
  @endif
</section>

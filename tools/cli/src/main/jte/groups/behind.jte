@import io.raftlog.client.admin.GroupLagListing
@import io.raftlog.tools.console.groups.GroupRow
@import java.util.List
@import java.util.Optional
@param Optional<List<GroupLagListing>> groups
@param int maxRows
!{var rows = GroupRow.totals(groups.orElse(List.of())).filter(GroupRow::lags).sorted(GroupRow.BY_TIME).limit(maxRows).toList();}
<section class="card">
  <h2>Groups furthest behind <a href="/groups">All groups</a></h2>
  @if(groups.isEmpty())
    <div class="empty"><p>Waiting for the group coordinator.</p></div>
  @elseif(groups.get().isEmpty())
    <div class="empty"><p>There is no consumer group yet.</p>@template.parts.command("raftlog consume orders -g billing")</div>
  @elseif(rows.isEmpty())
    <div class="empty"><p>Every group has caught up.</p></div>
  @else
    @template.groups.table(rows)
  @endif
</section>

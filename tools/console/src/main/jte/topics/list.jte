@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.groups.GroupRow
@import io.raftlog.tools.console.topics.TopicList
@import io.raftlog.tools.console.web.*
@param TopicList view
<form class="row" role="search" action="/topics">
  <input class="grow narrow" type="search" name="q" value="${view.filter()}" placeholder="Filter by name" aria-label="Filter by name">
  <input type="hidden" name="sort" value="${view.sorting().key()}">
  <button>Filter</button>
</form>
@if(view.access().includes(Access.CHANGE))
  <details class="card" open="${view.paging().total() == 0 && view.filter().isEmpty()}">
    <summary>Create a topic</summary>
    <form id="create" class="stack" method="post" action="/topics">
      <div class="row">
        <label class="grow narrow">Name<input name="name" required autocomplete="off" autocapitalize="none" placeholder="orders"></label>
        <label>Partitions<input name="partitions" inputmode="numeric" size="8" placeholder="default"></label>
        <label>Replicas<input name="replicas" inputmode="numeric" size="8" placeholder="default"></label>
      </div>
      <label class="narrow">Settings, one on each line<textarea name="configs" rows="2" placeholder="retention.ms=86400000"></textarea></label>
      <div class="row"><button class="primary">Plan the topic</button></div>
    </form>
  </details>
@endif
<section id="topics" class="card" hx-swap-oob="morph">
  @if(view.paging().total() == 0)
    <div class="empty">
      @if(view.filter().isEmpty())
        <p>No topic to show.</p>
        @template.parts.command("raftlog topic create orders")
      @else
        <p>No topic matches. <a href="/topics">Show all topics</a></p>
      @endif
    </div>
  @else
    <div class="scroll"><table>
      <thead><tr>
        @template.parts.sort(view.sorting(), "name", "Topic", "")
        <th class="num wide-only">Partitions</th><th class="num wide-only">Replicas</th><th class="num wide-only">Records</th>
        @template.parts.sort(view.sorting(), "size", "Size")
        @template.parts.sort(view.sorting(), "rate", "Records/s")
        @template.parts.sort(view.sorting(), "lag", "Groups and their lag", "gap")
        <th class="wide-only"><span class="sr-only">Records</span></th>
      </tr></thead>
      <tbody>
        @for(TopicList.Row row : view.paging().rows())
          !{String name = row.topic().name();}
          <tr>
            <td class="name">
              <a href="${Links.to("topics", name)}">${name}</a>
              @if(row.leaderless() > 0)<span class="badge bad">${row.leaderless()} without a leader</span>@endif
            </td>
            <td class="num wide-only">${Units.count(row.topic().partitions().size())}</td>
            <td class="num wide-only">${row.topic().replicationFactor()}</td>
            <td class="num wide-only">${Cells.count(row.records())}</td>
            <td class="num">${Cells.bytes(row.bytes())}</td>
            <td class="num">${view.ratesKnown() ? Chart.abbreviate(row.rate()) : Cells.NONE}</td>
            <td class="name gap list">
              @for(GroupRow group : row.groups().subList(0, Math.min(2, row.groups().size())))
                <span><a href="${group.link()}">${group.name()}</a> <span class="muted">${group.records().isPresent() ? Cells.count(group.records()) : "unknown"}</span></span>
              @endfor
              @if(row.groups().size() > 2)<a href="${Links.with("/groups", "topic", name)}">${Units.count(row.groups().size() - 2)} more</a>@endif
              @if(row.groups().isEmpty())<span class="muted">${view.lagsKnown() ? "none" : "unknown"}</span>@endif
            </td>
            <td class="num wide-only">
              @if(view.access().includes(Access.RECORDS))<a class="button small" href="${Links.to("topics", name, "records")}" aria-label="Records of ${name}">Records</a>@endif
            </td>
          </tr>
        @endfor
      </tbody>
    </table></div>
    @template.parts.paging(view.paging())
  @endif
</section>

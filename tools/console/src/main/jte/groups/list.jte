@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.groups.*
@import io.raftlog.tools.console.web.*
@param GroupList view
<form class="row" role="search" action="/groups">
  <input class="grow narrow" type="search" name="q" value="${view.filter()}" placeholder="Filter by group or topic" aria-label="Filter by group or topic">
  <input type="hidden" name="sort" value="${view.sorting().key()}">
  @if(!view.topic().isEmpty())<input type="hidden" name="topic" value="${view.topic()}">@endif
  <button>Filter</button>
</form>
<div id="groups" class="stack" hx-swap-oob="morph">
  @if(!view.topic().isEmpty())
    <p class="callout">The groups that read <a href="${Links.to("topics", view.topic())}">${Cells.id(view.topic())}</a>, with their lag in that topic. <a href="/groups">Show all groups</a></p>
  @endif
  @if(!view.age().isZero())
    <p class="muted">As of ${view.age().toSeconds()} s ago. A list this long is updated less often.</p>
  @endif
  @if(view.matches().isEmpty())
    <div class="card empty">
      @if(!view.filter().isEmpty() || !view.topic().isEmpty())
        <p>No group matches. <a href="/groups">Show all groups</a></p>
      @else
        <p>No consumer group to show. A group appears when its first consumer starts.</p>
        @template.parts.command("raftlog consume orders -g billing")
      @endif
    </div>
  @else
    <dl class="stats">
      <div><dt>Groups</dt><dd>${Units.count(view.matches().size())}</dd></div>
      <div><dt>With members</dt><dd>${Units.count(view.running())}</dd></div>
      <div><dt>With lag</dt><dd>${Units.count(view.lagging())}</dd></div>
      <div><dt>Furthest behind</dt><dd>${Cells.duration(view.furthestBehind())}</dd></div>
    </dl>
    <section class="card">
      <div class="scroll"><table>
        <thead><tr>
          @template.parts.sort(view.sorting(), "name", "Group", "")
          <th class="wide-only">State</th><th class="num wide-only">Members</th><th class="wide-only gap">Topics</th>
          @template.parts.sort(view.sorting(), "lag", "Lag in records")
          @template.parts.sort(view.sorting(), "time", "Behind")
          <th class="num wide-only">Catches up in</th>
        </tr></thead>
        <tbody>
          @for(GroupRow row : view.paging().rows())
            !{var topics = row.group().topics();}
            <tr>
              <td class="name"><a href="${row.link()}">${row.name()}</a></td>
              @if(!row.group().problem().isEmpty())
                <td colspan="6" class="muted">${row.group().problem()}</td>
              @else
                <td class="wide-only">@template.groups.state(row.group().state())</td>
                <td class="num wide-only">${Units.count(row.group().members())}</td>
                <td class="name wide-only gap list">
                  @for(var topic : topics.subList(0, Math.min(2, topics.size())))<a href="${Links.to("topics", topic.topic())}">${topic.topic()}</a> @endfor
                  @if(topics.size() > 2)<span class="muted">and ${topics.size() - 2} more</span>@endif
                </td>
                <td class="num">${row.records().isPresent() ? Cells.count(row.records()) : "unknown"}</td>
                <td class="num">${Cells.duration(row.behind())}</td>
                <td class="num wide-only">@if(row.lags())${Cells.duration(row.group().caughtUpIn())}@else<span class="muted">caught up</span>@endif</td>
              @endif
            </tr>
          @endfor
        </tbody>
      </table></div>
      @template.parts.paging(view.paging())
    </section>
  @endif
</div>

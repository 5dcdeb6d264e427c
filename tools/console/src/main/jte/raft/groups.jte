@import io.raftlog.client.admin.Election
@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.admin.cluster.RaftGroup
@import io.raftlog.tools.console.raft.*
@import io.raftlog.tools.console.web.Links
@import java.util.List
@import java.util.stream.IntStream
@param RaftPicture picture
@param List<GroupRow> rows
<%-- A row for each group and a column for each node. With many nodes, a row lists only its own. --%>
!{List<RaftPicture.Node> nodes = picture.nodes(); boolean columns = nodes.size() <= 7;}
<div class="scroll"><table class="raft-groups">
  <thead>
    @if(columns && !picture.racks().isEmpty())
      <tr><td colspan="2"></td>@for(var rack : picture.racks().entrySet())<th class="rack" colspan="${rack.getValue()}"><span>${rack.getKey().isEmpty() ? "no rack" : rack.getKey()}</span></th>@endfor<td colspan="3"></td></tr>
    @endif
    <tr>
      <th>Group</th><th class="num">Term</th>
      @if(columns)
        @for(RaftPicture.Node node : nodes)
          <th class="node ${RaftPicture.hue(node.id())}${node.silent() ? " silent" : ""}"><a href="${Links.to("nodes", node.id())}">node ${node.id()}</a></th>
        @endfor
      @else
        <th>Replicas</th>
      @endif
      <th class="num" title="The high watermark. For the metadata, the commit index.">Committed</th><th>State</th><th>Last election</th>
    </tr>
  </thead>
  <tbody>
    @for(GroupRow row : rows)
      !{var cells = row.cells(); Election election = row.lastElection().orElse(null);}
      <tr class="${election != null && picture.isFresh(election) ? "fresh" : null}">
        <th scope="row" class="name">
          @if(!row.isSingle())
            <a href="${Links.with("/raft", "topic", row.topic())}">${row.topic()}</a> <span class="muted">${Units.count(row.groups().size())} partitions</span>
          @elseif(row.topic().isEmpty())
            <strong>${row.worst().name()}</strong>
          @else
            <a href="${Links.to("topics", row.topic())}">${row.worst().name()}</a>
          @endif
        </th>
        <td class="num">${row.isSingle() && row.worst().term() > 0 ? Units.count(row.worst().term()) : "–"}</td>
        @if(columns)
          !{int[] used = IntStream.range(0, nodes.size()).filter(i -> cells.containsKey(nodes.get(i).id())).toArray();}
          @for(int i = 0; i < nodes.size(); i++)
            !{RaftPicture.Node node = nodes.get(i); int first = used.length == 0 ? -1 : used[0]; int last = used.length == 0 ? -1 : used[used.length - 1];}
            <td class="node ${RaftPicture.hue(node.id())}${node.silent() ? " silent" : ""}${i > first && i <= last ? " from-left" : ""}${i >= first && i < last ? " to-right" : ""}">
              @if(cells.containsKey(node.id()))@template.raft.replica(cells.get(node.id()), row.isSingle())@endif
            </td>
          @endfor
        @else
          <td><div class="replicas">
            @for(var cell : row.mostTelling(6))
              <span class="${RaftPicture.hue(cell.getKey())}"><a href="${Links.to("nodes", cell.getKey())}">node ${cell.getKey()}</a>@template.raft.replica(cell.getValue(), row.isSingle())</span>
            @endfor
            @if(cells.size() > 6)<span class="muted">and ${cells.size() - 6} more</span>@endif
          </div></td>
        @endif
        <td class="num">${Units.count(row.committed())}</td>
        <td>
          <span class="badge ${row.tone()}">${row.state()}</span>
          @if(row.isSingle() && row.worst().move().isPresent())<small class="muted">${GroupRow.describe(row.worst().move().get())}</small>@endif
        </td>
        <td class="election">
          @if(election == null)
            <span class="muted">–</span>
          @else
            <span class="${ElectionWave.tone(election.cause())}">${RaftGroup.words(election.cause())}</span>@if(election.formerLeader().orElse(election.leader()) != election.leader()) from node ${election.formerLeader().getAsInt()}@endif<span class="muted">, ${picture.ago(election.time())}</span>
          @endif
        </td>
      </tr>
    @endfor
  </tbody>
</table></div>

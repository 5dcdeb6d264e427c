@import io.raftlog.client.admin.ReplicaMove
@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.admin.cluster.RaftGroup
@import io.raftlog.tools.console.nodes.NodePages
@import io.raftlog.tools.console.web.Paging
@import java.util.List
@param List<ReplicaMove> moves
@param boolean paused
<section class="card">
  <h2>Moves @if(paused)<span class="badge warn">paused</span>@endif @if(moves.size() > Paging.PAGE_SIZE)<span class="muted">the first ${Paging.PAGE_SIZE} of ${Units.count(moves.size())}</span>@endif</h2>
  @if(moves.isEmpty())
    <p class="muted">No replica is moving.</p>
  @else
    <div class="scroll"><table>
      <thead><tr><th>Partition</th><th>Now on</th><th>Then on</th><th>State</th><th>Reason</th></tr></thead>
      <tbody>
        @for(ReplicaMove move : moves.stream().limit(Paging.PAGE_SIZE).toList())
          <tr>
            <td class="name">${move.partition().toString()}</td>
            <td>${NodePages.ids(move.from())}</td>
            <td>${NodePages.ids(move.to())}</td>
            <td><span class="badge ${move.phase() == ReplicaMove.Phase.QUEUED ? "" : "info"}">${RaftGroup.words(move.phase())}</span></td>
            <td>${RaftGroup.words(move.reason())}</td>
          </tr>
        @endfor
      </tbody>
    </table></div>
  @endif
  @if(paused)<p>Resume them: @template.parts.command("raftlog cluster resume-moves")</p>@endif
</section>

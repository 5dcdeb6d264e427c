@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.raft.*
@param RaftPicture picture
<%-- The nodes and the recent elections. Put it inside an element that the page refreshes. --%>
<div class="columns raft-picture">
  <section class="card">
    <h2>Leadership <span class="muted">groups led by each node</span></h2>
    @template.raft.diagram(picture)
  </section>
  <section class="card">
    <h2>Elections <a href="/raft/elections">All elections</a></h2>
    @template.raft.timeline(picture)
    <ol class="waves">
      @for(ElectionWave wave : picture.waves().stream().limit(4).toList())
        <li>
          @template.raft.cause(wave.cause())
          <span><strong>${wave.groups()}</strong> ${wave.route()}@if(wave.silence().isPresent()) · <strong>${Units.duration(wave.silence().get())}</strong> after its last heartbeat@endif</span>
          <time class="muted" datetime="${wave.time().toString()}" title="${wave.time().toString()}">${picture.ago(wave.time())}</time>
        </li>
      @else
        <li class="muted">The nodes that respond have won no election since they started.</li>
      @endfor
    </ol>
  </section>
</div>

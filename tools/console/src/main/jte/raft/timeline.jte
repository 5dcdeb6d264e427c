@import io.raftlog.client.admin.Election
@import io.raftlog.tools.admin.cluster.RaftGroup
@import io.raftlog.tools.console.raft.*
@param RaftPicture picture
!{ElectionTimeline timeline = ElectionTimeline.of(picture);}
<figure class="lanes">
  <svg height="${timeline.height()}" role="img" aria-label="The recent elections, with a lane for each node">
    @for(ElectionTimeline.Tick tick : timeline.ticks())
      <line class="grid-line" x1="${tick.x()}%" x2="${tick.x()}%" y1="0" y2="100%"/>
      <text x="${tick.x()}%" y="100%" dy="16" text-anchor="middle">${tick.label()}</text>
    @endfor
    @for(RaftPicture.Node node : timeline.lanes())
      !{int y = timeline.y(node.id()).orElseThrow(); double start = timeline.start(node); double end = timeline.end(node);}
      <g class="${RaftPicture.hue(node.id())}">
        <text class="node-name" x="-14" y="${y + 4}" text-anchor="end">node ${node.id()}</text>
        <line class="before" x1="0" x2="${start}%" y1="${y}" y2="${y}"/>
        <line class="running" x1="${start}%" x2="${end}%" y1="${y}" y2="${y}"/>
        @if(node.silent())<line class="down" x1="${end}%" x2="100%" y1="${y}" y2="${y}"/>@endif
      </g>
    @endfor
    @for(ElectionWave wave : timeline.waves())
      <svg class="wave ${ElectionWave.tone(wave.cause())}" x="${timeline.x(wave.time())}%">
        <title>${RaftGroup.words(wave.cause())}: ${wave.groups()} ${wave.route()}, ${picture.ago(wave.time())}</title>
        @for(ElectionWave.Flow flow : wave.flows())
          !{int from = timeline.y(flow.from()).orElse(-1); int to = timeline.y(flow.to()).orElse(-1);}
          @if(from >= 0 && to >= 0)
            <path d="M-16 ${from}C-16 ${(from + 3 * to) / 4} -14 ${to} 0 ${to}"/>
            <circle cx="-16" cy="${from}" r="4"/>
          @endif
        @endfor
        @for(var winner : wave.winners().entrySet())
          !{int y = timeline.y(winner.getKey()).orElse(-1); int half = winner.getValue() > 99 ? 14 : 10;}
          @if(y >= 0 && wave.cause() == Election.Cause.STARTUP)
            <circle class="${RaftPicture.hue(winner.getKey())} first" cy="${y}" r="4.5"/>
          @elseif(y >= 0)
            <rect x="${-half}" y="${y - 10}" width="${2 * half}" height="20" rx="10"/>
            <text y="${y + 4}" text-anchor="middle">${winner.getValue()}</text>
          @endif
        @endfor
      </svg>
    @endfor
  </svg>
</figure>

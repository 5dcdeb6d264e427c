@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.admin.cluster.RaftGroup
@import io.raftlog.tools.console.raft.*
@import io.raftlog.tools.console.web.Links
@param RaftPicture picture
!{NodeDiagram diagram = NodeDiagram.of(picture.nodes()); int r = NodeDiagram.RADIUS; var suspicions = diagram.suspicions();}
<svg class="diagram" viewBox="0 0 ${NodeDiagram.WIDTH} ${NodeDiagram.HEIGHT}" role="group" aria-label="The nodes, and the heartbeats between them">
  <marker id="suspects" viewBox="0 0 10 10" refX="7" refY="5" markerWidth="5.5" markerHeight="5.5" orient="auto"><path d="M0 0 10 5 0 10z"/></marker>
  <g>@for(String rack : diagram.racks())<path class="rack" d="${rack}" stroke-width="${(2 * r + 26) * diagram.scale()}"/>@endfor</g>
  <g>@for(NodeDiagram.Link link : diagram.links())<path class="link ${RaftGroup.words(link.contact())}" d="${link.path()}"/>@endfor</g>
  @for(NodeDiagram.Place place : diagram.places())
    !{RaftPicture.Node node = place.node(); int ticks = Math.max(1, node.replicas()); int side = place.inUpperHalf() ? -1 : 1;}
    <a href="${Links.to("nodes", node.id())}" class="${RaftPicture.hue(node.id())}${node.silent() ? " silent" : ""}" aria-label="Node ${node.id()} leads ${node.leads()} of its ${node.replicas()} groups. ${node.trouble()}">
      <g transform="translate(${place.x()} ${place.y()}) scale(${diagram.scale()})">
        <circle class="disc" r="${r}"/>
        <g transform="rotate(-90)">
          <circle class="track" r="${r}"/>
          <circle class="led" r="${r}" pathLength="100" stroke-dasharray="${100.0 * node.leads() / ticks} 100"/>
          <%-- A few replicas have a segment of the ring each. --%>
          <circle class="gaps" r="${r}" pathLength="100" stroke-dashoffset=".45" stroke-dasharray="${ticks > 1 && ticks <= 48 ? ".9 " + (100.0 / ticks - .9) : "0 100"}"/>
        </g>
        <text class="node-name" y="-13">node ${node.id()}</text>
        <text class="leads" y="11">${Units.count(node.leads())}</text>
        <text y="24">of ${Units.count(node.replicas())}</text>
        @if(!node.trouble().isEmpty())
          <g class="trouble ${node.silent() ? "bad" : "warn"}"><rect x="-46" y="${r - 9}" width="92" height="20" rx="10"/><text y="${r + 5}">${node.trouble()}</text></g>
        @endif
        @if(diagram.isCircle())
          <text class="caption" y="${side * (r + 23) + 4}">${node.rack()}@if(picture.leadsMetadata(node))${node.rack().isEmpty() ? "" : " · "}metadata leader@endif</text>
        @endif
      </g>
    </a>
  @endfor
</svg>
<ul class="suspicions">
  @for(String suspicion : suspicions.stream().limit(3).toList())
    <li class="bad">${suspicion}</li>
  @else
    <li>${picture.isAllSilent() ? "Suspicions are unknown, because no node responds." : "No node suspects another."}</li>
  @endfor
  @if(suspicions.size() > 3)<li>And ${suspicions.size() - 3} more.</li>@endif
</ul>

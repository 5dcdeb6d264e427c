@import io.raftlog.tools.console.raft.RaftPicture
@import io.raftlog.tools.console.web.Links
@param int nodeId
<a class="node-link ${RaftPicture.hue(nodeId)}" href="${Links.to("nodes", nodeId)}">node ${nodeId}</a>

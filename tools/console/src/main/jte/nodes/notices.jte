@import io.raftlog.client.admin.NodeNotice
@import io.raftlog.protocol.Severity
@import java.util.List
@param List<NodeNotice> notices
@for(NodeNotice notice : notices)
  <div class="callout ${notice.severity() == Severity.PROBLEM ? "bad" : notice.severity() == Severity.WARNING ? "warn" : "info"}">
    <p><strong>${notice.severity() == Severity.PROBLEM ? "Problem" : notice.severity() == Severity.WARNING ? "Warning" : "Resolved"} <span class="mono">${notice.code().label()}</span></strong> ${notice.message()}</p>
    @if(!notice.hint().isEmpty())<p class="advice">${notice.hint()}</p>@endif
  </div>
@endfor

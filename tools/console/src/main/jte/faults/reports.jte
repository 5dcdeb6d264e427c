@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.faults.VerifyPages
@import io.raftlog.tools.console.web.Links
@import java.time.*
@param VerifyPages.Reports view
<p class="muted"><code>raftlog verify</code> starts a cluster of its own, injects faults while clients use it, and checks all that they saw.</p>
<section id="reports" class="card" hx-swap-oob="morph">
  <h2>Reports <span class="muted mono name">${view.directory().toString()}</span></h2>
  @if(view.rows().isEmpty())
    <div class="empty"><p>There is no report yet. It appears here when the run ends.</p>@template.parts.command("raftlog verify")</div>
  @else
    <div class="scroll"><table>
      <thead><tr><th>Report</th><th>Verdict</th><th class="num">Finished</th><th class="num">Duration</th><th class="num">Faults</th><th class="num">Acknowledged</th><th class="num">Longest pause</th></tr></thead>
      <tbody>
        @for(VerifyPages.Row row : view.rows())
          !{var result = row.result().orElse(null);}
          <tr>
            <td class="name"><a href="${Links.to("verify", row.name())}">${row.name()}</a></td>
            <td><span class="badge ${result == null ? "warn" : VerifyPages.tone(result)}">${result == null ? "unreadable" : result.verdict()}</span></td>
            <td class="num" title="${row.finished().toString()}">${Units.duration(Duration.between(row.finished(), Instant.now()))} ago</td>
            @if(result == null)
              <td colspan="4"></td>
            @else
              <td class="num">${VerifyPages.seconds(result.seconds())}</td>
              <td class="num">${result.timeline().size()}</td>
              <td class="num">${Units.count(result.operations().acknowledged())}</td>
              <td class="num">${VerifyPages.seconds(result.longestGapMs() / 1e3)}</td>
            @endif
          </tr>
        @endfor
      </tbody>
    </table></div>
    @template.parts.paging(view.paging())
  @endif
</section>

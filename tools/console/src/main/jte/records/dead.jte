@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.records.DeadPage
@import io.raftlog.tools.console.web.Links
@param DeadPage view
@if(!view.warning().isEmpty())
  <div class="callout warn"><p>${view.warning()}</p></div>
@endif
<section class="card">
  <h2>${Units.count(view.count())} dead <span class="muted">rejected by a worker, or at the delivery limit</span></h2>
  @if(view.rows().isEmpty())
    <div class="empty"><p>${view.count() == 0 ? "No dead records to show." : "The records of this page are retried, compacted or aborted."}</p></div>
  @else
    <div class="scroll"><table>
      <thead><tr><th>Time</th><th>Partition</th><th class="num">Offset</th><th class="num">Deliveries</th><th class="gap">Reason</th><th>Key</th><th>Value</th>@if(view.mayRetry())<th>Action</th>@endif</tr></thead>
      <tbody>
        @for(DeadPage.Dead each : view.rows())
          <tr>
            <td class="nowrap">${each.time()}</td>
            <td class="name"><a href="${Links.to("topics", each.topic())}">${each.topic()}</a>/${each.partition()}</td>
            <td class="num"><a href="${each.link()}">${each.offset()}</a></td>
            <td class="num">${each.deliveries()}</td>
            <td class="gap nowrap">${each.reason()}</td>
            <td class="mono name">@template.records.inline(each.key(), "no key")</td>
            <td class="mono name">@template.records.inline(each.value(), "tombstone")</td>
            @if(view.mayRetry())
              <td>
                <form method="post" action="${view.retryLink()}">
                  <input type="hidden" name="topic" value="${each.topic()}">
                  <input type="hidden" name="partition" value="${each.partition()}">
                  <input type="hidden" name="offset" value="${each.offset()}">
                  <button aria-label="Retry offset ${each.offset()} of ${each.topic()}/${each.partition()}">Retry</button>
                </form>
              </td>
            @endif
          </tr>
        @endfor
      </tbody>
    </table></div>
  @endif
  @if(!view.next().isEmpty())
    <nav class="paging" aria-label="Pages"><a class="button" rel="next" href="${view.next()}">Next</a></nav>
  @endif
</section>
@if(view.mayRetry() && view.count() > 0)
  <section class="card changes">
    <form id="retry" method="post" action="${view.retryLink()}">
      <div><h3>Retry all</h3><p class="muted">The workers get the records again, as if they were new.</p></div>
      <div class="row"><button>Plan the retry</button></div>
    </form>
  </section>
@endif

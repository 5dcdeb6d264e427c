@import io.raftlog.client.admin.TransactionListing
@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.console.transactions.TransactionList
@import io.raftlog.tools.console.web.*
@param TransactionList view
<div id="transactions" class="stack" hx-swap-oob="morph">
  @if(view.paging().total() == 0)
    <div class="card empty">
      <p><strong>No open transaction to show.</strong></p>
      <p>An open transaction appears here, because readers of its partitions wait until it ends.</p>
    </div>
  @else
    <dl class="stats">
      <div><dt>Not ended</dt><dd>${Units.count(view.paging().total())}</dd></div>
      <div><dt>Oldest</dt><dd>${Cells.duration(view.oldest())}</dd></div>
      <div><dt>Partitions where readers wait</dt><dd>${Units.count(view.partitions())}</dd></div>
    </dl>
    <section class="card">
      <div class="scroll"><table>
        <thead><tr><th>Transactional id</th><th>State</th><th class="num">Age</th><th class="num wide-only">Times out in</th><th class="gap">Readers wait in</th><th>Owner</th><th><span class="sr-only">Abort</span></th></tr></thead>
        <tbody>
          @for(TransactionListing each : view.paging().rows())
            !{boolean open = each.state() == TransactionListing.State.OPEN;}
            <tr>
              <td class="name">${Cells.id(each.id())}</td>
              <td><span class="badge ${open ? "info" : ""}">${Cells.label(each.state())}</span></td>
              <td class="num">${Units.duration(each.age())}</td>
              <td class="num wide-only">${Cells.duration(TransactionList.abortedIn(each))}</td>
              <td class="name gap">@template.parts.partitions(each.partitions())</td>
              <td class="name">
                @if(each.member().isPresent())
                  group <a href="${Links.to("groups", each.member().get().groupId())}">${Cells.id(each.member().get().groupId())}</a>
                @else
                  producer ${each.producerId()}, epoch ${each.producerEpoch()}
                @endif
              </td>
              <td class="num action">
                @if(open && view.mayChange())
                  <form method="post" action="${Links.to("transactions", each.id(), "abort")}"><button class="small danger">Plan the abort</button></form>
                @endif
              </td>
            </tr>
          @endfor
        </tbody>
      </table></div>
      @template.parts.paging(view.paging())
    </section>
  @endif
</div>

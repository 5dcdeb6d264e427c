@import io.raftlog.tools.console.records.*
@param RecordPage page
!{RecordPage.Shown record = page.record(); String download = page.link(page.offset()) + "/download";}
<nav class="row" aria-label="Neighbouring records">
  @if(page.offset() > page.readable().from())<a class="button" rel="prev" href="${page.link(page.offset() - 1)}">← Previous</a>@endif
  @if(page.nextOffset() < page.readable().to())<a class="button" rel="next" href="${page.link(page.nextOffset())}">Next →</a>@endif
  <a class="button" href="${page.listLink()}">List from here</a>
</nav>
@if(record == null)
  <div class="card empty"><p><strong>Nothing to show at offset ${page.offset()}.</strong></p><p>${page.absence()}</p></div>
@else
  <div class="columns wide-first record-parts">
    <div class="stack">
      @template.records.part("Key", record.key(), "no key", download + "?part=key")
      @template.records.part("Value", record.value(), "tombstone", download)
      @if(!record.decoding().isEmpty())<p class="muted">${record.decoding()}</p>@endif
    </div>
    <div class="stack">
      <section class="card">
        <h2>Record</h2>
        <dl class="facts">
          <dt>Partition</dt><dd>${page.readable().partition()}</dd>
          <dt>Offset</dt><dd>${page.offset()}</dd>
          <dt>Timestamp (UTC)</dt><dd>${record.time()}</dd>
          <dt>In milliseconds</dt><dd>${record.timestamp()}</dd>
          <dt>Leader epoch</dt><dd>${record.leaderEpoch()}</dd>
        </dl>
      </section>
      <section class="card">
        <h2>Headers</h2>
        @if(record.headers().isEmpty())
          <p class="muted">This record has no headers.</p>
        @else
          <div class="scroll headers"><table>
            <tbody>
              @for(RecordPage.Header header : record.headers())
                <tr><th class="mono name" scope="row">${header.key()}</th><td class="mono name">@template.records.inline(header.value(), "null")</td></tr>
              @endfor
            </tbody>
          </table></div>
        @endif
      </section>
    </div>
  </div>
@endif

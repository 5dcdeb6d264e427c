@import io.raftlog.protocol.Names
@import io.raftlog.tools.console.records.WritePage
@import io.raftlog.tools.console.web.Links
@param WritePage page
<div class="columns wide-first record-parts">
  <form class="card stack" method="post" action="${Links.to("topics", page.topic(), "records")}">
    <div class="row">
      <label class="grow">Key<input class="mono" name="key" placeholder="no key" spellcheck="false" autofocus></label>
      <label>Partition (0 to ${page.partitions() - 1})<input name="partition" inputmode="numeric" placeholder="by key" size="14"></label>
    </div>
    <label>Value<textarea name="value" rows="9" spellcheck="false"></textarea></label>
    <label>Headers, one on each line<textarea name="headers" rows="2" placeholder="trace:9f2" spellcheck="false"></textarea></label>
    <label><input type="checkbox" name="tombstone">Write a tombstone instead of the value</label>
    <div class="row"><button class="primary">Write the record</button></div>
  </form>
  <section class="card stack">
    <h2>Over HTTP</h2>
    <p class="muted">Each line is a record. The response has its partition and offset, once a majority of the replicas has it on disk. If the cluster has users, add <code>-u NAME</code>.</p>
    <div class="command"><code>curl -d '{"key":"ann","value":"2 teas"}' ${Names.shellWord(page.apiUrl())}</code><button class="quiet" type="button" data-copy>Copy</button></div>
  </section>
</div>

@import io.raftlog.client.admin.Topic
@import io.raftlog.protocol.ShellCommand
@import io.raftlog.tools.admin.Units
@import io.raftlog.tools.admin.topic.TopicDescriptionView
@import io.raftlog.tools.console.topics.TopicPage
@import io.raftlog.tools.console.web.*
@import java.util.Objects
@param TopicPage view
!{Topic topic = view.topic(); int maxGroups = 8;}
@if(view.access().includes(Access.RECORDS))
  <div class="row"><a class="button primary" href="${view.link("records")}">Browse the records</a></div>
@endif
<div id="topic" class="stack" hx-swap-oob="morph">
  <dl class="stats">
    <div><dt>Records</dt><dd>${Cells.count(view.description().records())}</dd></div>
    <div><dt>Size</dt><dd>${Cells.bytes(view.description().sizeBytes())} <small>on leaders</small></dd></div>
    <div><dt>Partitions</dt><dd>${Units.count(topic.partitions().size())}</dd></div>
    <div><dt>Replicas</dt><dd>${topic.replicationFactor()}</dd></div>
  </dl>
  <div class="columns wide-first">
    @if(view.chart().isPresent())
      <section class="card">
        <h2>Writes</h2>
        @template.parts.chart(view.chart().get())
      </section>
    @endif
    <section class="card">
      <h2>Durability and retention</h2>
      <dl class="facts">
        <dt>Keeps</dt><dd>${topic.hidesConfigs() ? "hidden: it needs the permission DescribeConfigs" : TopicDescriptionView.keeps(topic)}</dd>
        <dt>Acknowledged</dt><dd>on disk on ${view.details().acknowledgedOn()} of ${Units.plural(topic.replicationFactor(), "node")}</dd>
        <dt>Survives</dt><dd>${view.details().survives()}</dd>
        @if(view.details().remote() != null)<dt>Bucket</dt><dd>${view.details().remote().summary()}</dd>@endif
        <dt>Created</dt><dd>${topic.createdAt().map(Cells::time).orElse(Cells.NONE)}</dd>
        <dt>Topic id</dt><dd><code>${topic.id().toString()}</code></dd>
      </dl>
    </section>
  </div>
  <section class="card">
    <h2>Partitions</h2>
    <div class="scroll"><table>
      <thead><tr><th>Partition</th><th>Leader</th><th>Replicas</th><th class="num">First offset</th><th class="num">End offset</th><th class="num">Size</th><th class="gap">State</th></tr></thead>
      <tbody>
        @for(TopicDescriptionView.Partition each : view.partitions().rows())
          !{var leader = each.layout().leader();}
          <tr>
            <td>${each.layout().partition()}</td>
            <td class="nowrap">@if(leader.isPresent())<a href="${Links.to("nodes", leader.getAsInt())}">node ${leader.getAsInt()}</a>@else${Cells.NONE}@endif</td>
            <td class="nowrap">${String.join(", ", each.layout().replicas().stream().map(String::valueOf).toList())}</td>
            <td class="num">${Objects.toString(each.firstOffset(), Cells.NONE)}</td>
            <td class="num">${Objects.toString(each.nextOffset(), Cells.NONE)}</td>
            <td class="num">${each.sizeBytes() == null ? Cells.NONE : Units.bytes(each.sizeBytes())}</td>
            <td class="gap"><span class="badge wraps ${each.state().equals("ok") ? "ok" : each.nextOffset() == null ? "bad" : "warn"}">${each.state()}</span></td>
          </tr>
        @endfor
      </tbody>
    </table></div>
    @template.parts.paging(view.partitions())
  </section>
  <div class="columns top">
    <section class="card">
      !{var groups = view.groups().orElse(null);}
      <h2>Groups @if(groups != null && groups.size() > maxGroups)<a href="${Links.with("/groups", "topic", topic.name())}">All ${Units.count(groups.size())} groups</a>@endif</h2>
      @if(groups == null)
        @template.groups.waiting(view.lags())
      @elseif(groups.isEmpty())
        <div class="empty"><p>No group to show for this topic.</p>@template.parts.command(ShellCommand.of("consume", topic.name()).with("-g", "billing").toString())</div>
      @else
        @template.groups.table(groups.subList(0, Math.min(maxGroups, groups.size())))
      @endif
    </section>
    <section class="card">
      <h2>Settings</h2>
      @if(topic.hidesConfigs())
        <p class="muted">They need the permission DescribeConfigs on the topic.</p>
      @else
        !{var settings = view.settings();}
        @if(topic.configs().isEmpty())
          <p class="muted">The topic has no setting of its own.</p>
        @else
          @template.topics.settings(settings.stream().filter(TopicPage.Setting::isSet).toList())
        @endif
        <details class="more">
          <summary>Defaults</summary>
          @template.topics.settings(settings.stream().filter(setting -> !setting.isSet()).toList())
          @template.parts.command("raftlog config list --topic")
        </details>
      @endif
    </section>
  </div>
</div>
@if(view.access().includes(Access.CHANGE))
  <section class="card changes">
    <h2>Change the topic <span class="muted">Each change shows its plan before it is applied.</span></h2>
    <form id="setting" method="post" action="${view.link("alter")}">
      <div><h3>Change a setting</h3><p class="muted">Or reset it to its default.</p></div>
      <div class="row">
        <label>Setting<input name="key" list="keys" required placeholder="retention.ms" autocomplete="off" autocapitalize="none"></label>
        <datalist id="keys">@for(TopicPage.Setting setting : view.settings())<option value="${setting.key()}"></option>@endfor</datalist>
        <label>Value<input name="value" size="14" autocomplete="off" autocapitalize="none"></label>
        <button>Plan the change</button>
        <button class="quiet" name="unset" value="true">Use the default</button>
      </div>
    </form>
    <form id="partitions" method="post" action="${view.link("alter")}">
      <div><h3>Add partitions</h3><p class="muted">Keys then map to other partitions.</p></div>
      <div class="row">
        <label>New total<input name="partitions" required inputmode="numeric" size="10" autocomplete="off"></label>
        <button>Plan the change</button>
      </div>
    </form>
    <form id="trim" method="post" action="${view.link("trim")}">
      <div><h3>Trim</h3><p class="muted">Delete the oldest records.</p></div>
      <div class="row">
        <label>Before<input name="before" required size="26" placeholder="@-7d, @2026-01-31, 500, end" autocomplete="off" autocapitalize="none"></label>
        <label>Partition<input name="partition" inputmode="numeric" size="6" placeholder="all" autocomplete="off"></label>
        <button>Plan the trim</button>
      </div>
    </form>
    <form id="delete" method="post" action="${view.link("delete")}">
      <div><h3>Delete the topic</h3><p class="muted">With all its records.</p></div>
      <div class="row"><button class="danger">Plan the deletion</button></div>
    </form>
  </section>
@endif

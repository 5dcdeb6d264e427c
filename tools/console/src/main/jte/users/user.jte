@import io.raftlog.model.Acl
@import io.raftlog.tools.admin.security.AclView
@import io.raftlog.tools.console.users.UserPages
@import io.raftlog.tools.console.web.Links
@param UserPages.Details view
!{String name = view.user().name();}
@if(view.caveat().isPresent())
  <p class="callout">A partial view: ${view.caveat().get()}.</p>
@endif
<section class="card">
  <h2>Rules <span class="muted">A rule that denies wins over all that allow.</span></h2>
  @if(view.rules().total() == 0)
    <div class="empty"><p>No rule applies to ${name}. Once security is enforced, it may do nothing unless it is a superuser.</p></div>
  @else
    <div class="scroll"><table>
      <thead><tr><th>Rule</th><th>Operation</th><th>Resource</th><th>From</th><th><span class="sr-only">Actions</span></th></tr></thead>
      <tbody>
        @for(Acl acl : view.rules().rows())
          !{AclView rule = AclView.of(acl);}
          <tr>
            <td><span class="badge ${acl.denies() ? "bad" : "ok"}">${rule.permission()}</span> @if(!rule.user().equals(name))<span class="muted">all users</span>@endif</td>
            <td>${rule.operation()}</td>
            <td class="name">${rule.resource()}</td>
            <td>${rule.from()}</td>
            <td class="num action">
              @if(view.mayChange())
                <form method="post" action="${Links.to("users", rule.user(), "acls", "remove")}">
                  <input type="hidden" name="permission" value="${rule.permission()}">
                  <input type="hidden" name="operation" value="${rule.operation()}">
                  <input type="hidden" name="type" value="${rule.type()}">
                  <input type="hidden" name="name" value="${acl.resourceName()}">
                  <input type="hidden" name="prefix" value="${String.valueOf(rule.prefix())}">
                  <input type="hidden" name="host" value="${acl.host()}">
                  <button class="small" aria-label="Remove: ${rule.sentence()}">Remove</button>
                </form>
              @endif
            </td>
          </tr>
        @endfor
      </tbody>
    </table></div>
    @template.parts.paging(view.rules())
  @endif
</section>
<form class="card stack">
  <h2>Check a permission</h2>
  <div class="row">@template.users.action(view.question())<button>Check</button></div>
  @if(view.decision().isPresent())
    !{var decision = view.decision().get();}
    <div class="callout ${decision.allowed() ? "ok" : "bad"}" role="status">
      <p><strong>${decision.allowed() ? "Allowed." : "Denied."}</strong> ${name} may ${decision.allowed() ? "" : "not "}${view.question().words()}.</p>
      <p class="advice">${decision.rule().map(acl -> "By the rule: " + AclView.of(acl).sentence()).orElse(decision.superuser() ? "It is a superuser." : "No rule allows it.")}</p>
    </div>
  @endif
</form>
@if(view.mayChange())
  <form class="card stack" method="post" action="${Links.to("users", name, "acls", "add")}">
    <h2>Add a rule <span class="muted">A name that ends in * is a prefix. The cluster has no name.</span></h2>
    <div class="row">
      <label>Rule <select name="permission"><option>allow</option><option>deny</option></select></label>
      @template.users.action(UserPages.Action.NONE)
      <label>From <input name="host" placeholder="any address"></label>
      <button class="primary">Plan the rule</button>
    </div>
  </form>
  @if(view.user().account().isPresent())
    <div class="row">
      <form class="row grow" method="post" action="${Links.to("users", name, "password")}">
        <button>Replace the password</button>
        <label><input type="checkbox" name="disconnect"> and end its sessions</label>
      </form>
      <form method="post" action="${Links.to("users", name, "delete")}"><button class="danger">Delete the user</button></form>
    </div>
  @endif
@endif

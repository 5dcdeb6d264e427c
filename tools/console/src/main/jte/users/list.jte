@import io.raftlog.model.SecurityMode
@import io.raftlog.tools.console.users.UserPages
@import io.raftlog.tools.console.web.Links
@param UserPages.Users view
@if(view.caveat().isPresent())
  <p class="callout">A partial view: ${view.caveat().get()}.</p>
@endif
@if(view.caller().mode() != SecurityMode.ENFORCE)
  <div class="callout warn">
    <p><strong>Rules are not enforced.</strong> The security mode is ${view.caller().mode().label()}, so every caller may do everything. <code>raftlog security status</code> names the next step.</p>
  </div>
@endif
<section class="card stack">
  <form class="row" role="search">
    <label class="grow narrow"><span class="sr-only">Filter by name</span><input type="search" name="filter" value="${view.filter()}" placeholder="Filter by name"></label>
    <button>Filter</button>
  </form>
  @if(view.rows().total() == 0)
    <div class="empty">
      @if(view.filter().isEmpty())
        <p>There is no user yet. Give each application its own.</p>
        @template.parts.command("raftlog user create shop --writes orders --reads payments --group shop")
      @else
        <p>No name contains “${view.filter()}”.</p>
      @endif
    </div>
  @else
    <div class="scroll"><table>
      <thead><tr><th>User</th><th>Logs in with</th><th class="num">Rules</th></tr></thead>
      <tbody>
        @for(UserPages.Row row : view.rows().rows())
          <tr>
            <td class="name"><a href="${Links.to("users", row.name())}">${row.name()}</a> @if(view.caller().principal().equals("User:" + row.name()))<span class="badge">you</span>@endif</td>
            <td>${row.login()}</td>
            <td class="num">${row.rules()}</td>
          </tr>
        @endfor
      </tbody>
    </table></div>
    @template.parts.paging(view.rows())
  @endif
</section>
@if(view.mayChange())
  <form class="card stack" method="post" action="/users">
    <h2>Create a user <span class="muted">Separate names by commas. A name that ends in * is a prefix.</span></h2>
    <div class="row">
      <label class="grow">Name <input name="user" required autocapitalize="none" autocomplete="off"></label>
      <label class="grow">Role <select name="role"><option value="">application</option><option value="monitor">monitor: status, but no records</option><option value="admin">admin: everything</option></select></label>
    </div>
    <div class="row">
      <label class="grow">Writes topics <input name="writes" placeholder="orders.*"></label>
      <label class="grow">Reads topics <input name="reads" placeholder="payments"></label>
      <label class="grow">In groups <input name="group" placeholder="shop"></label>
      <button class="primary">Plan the user</button>
    </div>
  </form>
@endif

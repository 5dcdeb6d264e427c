@import io.raftlog.tools.console.web.Exchange
@param Exchange.Login login
<form class="card stack login" method="post" action="/login">
  @if(login.error() != null)@template.parts.report(login.error())@endif
  <input type="hidden" name="next" value="${login.next()}">
  <label>User <input name="user" value="${login.user()}" autocomplete="username" autocapitalize="none" required autofocus="${login.user().isEmpty()}"></label>
  <label>Password <input name="password" type="password" autocomplete="current-password" required autofocus="${!login.user().isEmpty()}"></label>
  <button class="primary">Log in</button>
  <p class="muted">These are the cluster's own users, with their permissions. An admin creates one with:</p>
  @template.parts.command("raftlog user create ann --admin")
</form>

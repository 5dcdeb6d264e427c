@import io.raftlog.tools.console.users.UserPages
@import io.raftlog.tools.console.web.Links
@param UserPages.NewPassword view
<section class="card stack narrow">
  <p>It is shown only now. The cluster keeps only its hash.</p>
  <div class="command"><span class="mono grow" id="password">${view.password()}</span><button class="quiet" type="button" data-copy>Copy</button></div>
  <p><a href="${Links.to("users", view.user())}">Continue to ${view.user()}</a></p>
</section>

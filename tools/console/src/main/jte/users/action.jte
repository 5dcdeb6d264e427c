@import io.raftlog.tools.console.users.UserPages
@param UserPages.Action action
<label>Operation <select name="operation">@for(String word : "read write create delete alter describe describe-configs alter-configs all".split(" "))<option selected="${word.equals(action.operation())}">${word}</option>@endfor</select></label>
<label>Type <select name="type">@for(String word : "topic group transactional-id cluster".split(" "))<option selected="${word.equals(action.type())}">${word}</option>@endfor</select></label>
<label class="grow">Name <input name="name" value="${action.name()}" placeholder="orders" autocapitalize="none"></label>

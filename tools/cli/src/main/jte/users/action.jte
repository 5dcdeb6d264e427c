<label>Operation <select name="operation">@for(String word : "read write create delete alter describe describe-configs alter-configs all".split(" "))<option>${word}</option>@endfor</select></label>
<label>Type <select name="type"><option>topic</option><option>group</option><option>transactional-id</option><option>cluster</option></select></label>
<label class="grow">Name <input name="name" placeholder="orders" autocapitalize="none"></label>

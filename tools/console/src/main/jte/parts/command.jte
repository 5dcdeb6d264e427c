@param String command
<div class="command"><code data-command>${command}</code><button class="quiet" type="button" data-copy>Copy</button></div>

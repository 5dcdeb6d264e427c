@param String link
@param String text
@if(link.isEmpty())${text}@else<a href="${link}">${text}</a>@endif

@import io.raftlog.tools.console.web.*
@param Sorting<?> sorting
@param String key
@param String heading
@param String style = "num"
<th class="${style}" aria-sort="${sorting.direction(key)}"><a href="${Links.with(sorting.link(), "sort", key)}">${heading}</a></th>

@import io.raftlog.model.TopicPartition
@import io.raftlog.tools.console.web.*
@import java.util.List
@param List<TopicPartition> partitions
!{var topics = Cells.byTopic(partitions); int shown = 4;}
@for(var topic : topics.entrySet().stream().limit(shown).toList())
  <div><a href="${Links.to("topics", topic.getKey())}">${topic.getKey()}</a> <span class="muted">${Cells.id(topic.getValue())}</span></div>
@endfor
@if(topics.size() > shown)<div class="muted">and ${topics.size() - shown} more topics</div>@endif
@if(topics.isEmpty())<span class="muted">none</span>@endif

@import io.raftlog.tools.console.topics.TopicPage
@import java.util.List
@param List<TopicPage.Setting> settings
<table>
  <tbody>
    @for(TopicPage.Setting setting : settings)
      <tr><th scope="row" class="name mono muted">${setting.key()}</th><td class="name"><code>${setting.value()}</code> <span class="muted">${setting.note()}</span></td></tr>
    @endfor
  </tbody>
</table>

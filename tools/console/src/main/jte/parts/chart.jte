@import io.raftlog.tools.console.web.Chart
@param Chart chart
<figure class="chart">
  <figcaption>${chart.unit()}</figcaption>
  <svg role="img" aria-label="${chart.description()}">
    @for(Chart.Tick tick : chart.valueTicks())
      <line class="grid-line" x1="0" x2="100%" y1="${tick.position()}%" y2="${tick.position()}%"/>
      <text x="-8" y="${tick.position()}%" dy="4" text-anchor="end">${tick.label()}</text>
    @endfor
    @for(Chart.Tick tick : chart.timeTicks())
      <text x="${tick.position()}%" y="100%" dy="19" text-anchor="middle">${tick.label()}</text>
    @endfor
    <svg viewBox="0 0 100 100" preserveAspectRatio="none">
      <path class="area" d="${chart.path(true) + "M0 0"}"/>
      <path class="line" d="${chart.path(false) + "M0 0"}"/>
    </svg>
    @for(int i = 0; i < chart.marks().size(); i++)
      !{Chart.Mark mark = chart.marks().get(i); double x = chart.x(mark.time());}
      <line class="mark" x1="${x}%" x2="${x}%" y1="0" y2="100%"/>
      <text class="mark" x="${x}%" dx="${x > 50 ? -6 : 6}" y="${12 + i % 3 * 15}" text-anchor="${x > 50 ? "end" : "start"}">${mark.label()}</text>
    @endfor
    @if(chart.points().size() < 2)
      <text x="50%" y="40%" text-anchor="middle">Collecting samples</text>
    @endif
  </svg>
</figure>

@import io.raftlog.client.admin.NodeStatus
@import io.raftlog.tools.admin.Units
@param NodeStatus.Disk disk
!{double used = 100 - 100.0 * disk.freeBytes() / Math.max(1, disk.totalBytes());}
<span class="disk ${used > 90 ? "bad" : ""}"><svg aria-hidden="true"><rect width="100%" height="100%"/><rect width="${Math.round(used)}%" height="100%"/></svg>${Units.bytes(disk.freeBytes())} free <span class="muted">of ${Units.bytes(disk.totalBytes())}</span></span>

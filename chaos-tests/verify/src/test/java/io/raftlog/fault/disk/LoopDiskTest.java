package io.raftlog.fault.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.fault.system.SystemTool;
import java.io.BufferedReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoopDiskTest {
    @Test
    void aDiskWorksAfterAPowerCutWhileAnotherMountNamespaceHoldsIt(@TempDir Path folder) throws Exception {
        assumeTrue(
                LoopDisk.unavailable().isEmpty(), () -> LoopDisk.unavailable().orElse(""));
        try (LoopDisk disk = LoopDisk.create(folder.resolve("image"), folder.resolve("disk"), 8 << 20)) {
            Path synced = Files.writeString(disk.mountPoint().resolve("synced"), "kept");
            SystemTool.run("sync", "--file-system", synced.toString());
            Process holder = new ProcessBuilder("unshare", "--mount", "sh", "-c", "echo holding; exec cat").start();
            try (BufferedReader output = holder.inputReader()) {
                assertThat(output.readLine()).isEqualTo("holding");

                LoopDisk.cutPower(List.of(disk));
                disk.unmount();
                disk.mount();

                assertThat(synced).hasContent("kept");
                Files.writeString(disk.mountPoint().resolve("later"), "written");
            } finally {
                holder.destroyForcibly().waitFor();
            }
        }
    }
}

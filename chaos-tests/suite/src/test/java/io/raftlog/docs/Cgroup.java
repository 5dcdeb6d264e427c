package io.raftlog.docs;

import static org.awaitility.Awaitility.await;

import io.raftlog.fault.system.SystemTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A new, empty child of this process's control group, in the hierarchy of version 2. */
record Cgroup(Path directory) {
    static Cgroup create() throws IOException {
        String mount = SystemTool.run("findmnt", "--noheadings", "--first-only", "--types=cgroup2", "--output=TARGET");
        String own = Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
                .filter(line -> line.startsWith("0::"))
                .findAny()
                .orElseThrow()
                .substring("0::".length());
        return new Cgroup(Files.createTempDirectory(Path.of(mount, own), "raftlog-test"));
    }

    /** Waits until the processes in the group have ended, and deletes it with its children. */
    void delete() {
        await().atMost(Duration.ofMinutes(1))
                .until(() ->
                        Files.readAllLines(directory.resolve("cgroup.events")).contains("populated 0"));
        SystemTool.run("find", directory.toString(), "-depth", "-type", "d", "-delete");
    }
}

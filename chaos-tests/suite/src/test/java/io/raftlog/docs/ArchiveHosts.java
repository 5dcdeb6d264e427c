package io.raftlog.docs;

import io.raftlog.fault.system.SystemTool;
import io.raftlog.release.PreviousRelease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * The machines of {@code docs/how-to/setup.md}. Each is a {@link SystemdHost} whose working directory has an archive of raftlog and {@code
 * cluster.pem}. It boots when it is first used.
 *
 * <p>Confined to one thread.
 */
final class ArchiveHosts {
    private final NetworkHosts hosts;
    private final Path archive;
    private final Path folder;
    private final Map<String, SystemdHost> booted = new HashMap<>();

    /** @param folder that of the {@link NetworkHosts} */
    ArchiveHosts(NetworkHosts hosts, Path archive, Path folder) {
        this.hosts = hosts;
        this.archive = archive;
        this.folder = folder;
    }

    /** Packs the distribution of the previous release, with the present unit. */
    static Path archiveOf(PreviousRelease previous, Path folder) throws IOException {
        String name = "raftlog-" + previous.version();
        SystemTool.run("cp", "-R", previous.distribution().toString(), folder + "/" + name);
        Files.copy(
                Repository.ROOT.resolve("tools/release/src/systemd/raftlog.service"),
                Files.createDirectories(folder.resolve(name).resolve("systemd")).resolve("raftlog.service"));
        Path archive = folder.resolve(name + ".tar.gz");
        SystemTool.run("tar", "-czf", archive.toString(), "--mode=a+rX", "-C", folder.toString(), name);
        return archive;
    }

    SystemdHost host(String machine) throws IOException {
        SystemdHost host = booted.get(machine);
        if (host == null) {
            host = new SystemdHost(hosts, machine, folder);
            host.download(archive);
            host.download(folder.resolve("cluster.pem"));
            host.run(SystemdHost.LIMIT_JVM);
            booted.put(machine, host);
        }
        return host;
    }

    /** See {@link SystemdHost#run}. */
    String run(String machine, String script) throws IOException {
        return host(machine).run(script);
    }

    /** Ends all processes of the machine, and puts a new one in its place. */
    void replace(String machine) throws IOException {
        hosts.replace(machine);
        booted.remove(machine);
    }

    /** Waits until the node has exited with a status after which systemd does not start it again, and returns that status. */
    String awaitFailure(String machine) throws IOException {
        SystemdHost host = host(machine);
        NetworkHosts.await(
                "the end of the node on " + machine,
                () -> host.property("raftlog", "ActiveState").equals("failed"));
        return host.property("raftlog", "ExecMainStatus");
    }
}

package io.raftlog.docs;

import static io.raftlog.docs.NetworkHosts.quote;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.fault.system.SystemTool;
import io.raftlog.tools.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A real podman with the image of this build. It runs on one of the {@link NetworkHosts}, so its store and its containers end with
 * them. A container has the network of any of the machines, and resolves the same names. No resource limits apply.
 *
 * <p>Confined to one thread.
 */
@SuppressWarnings("InlineFormatString") // A long template reads better with a name.
final class Podman {
    static final String IMAGE = "raftlog:" + Version.current();

    /** Podman's default limits may exceed those of the caller, and crun refuses a mix of both versions of cgroups. */
    private static final String INSTALL = """
            mkdir -p /var/netns /var/lib/containers /etc/containers
            mount --rbind /run/netns /var/netns
            for folder in /run /dev/shm /var/lib/containers; do mount -t tmpfs tmpfs $folder; done
            mount --bind %s /sys/fs/cgroup
            limit() { prlimit --$1 --noheadings --raw --output SOFT,HARD | sed 's/ /:/; s/unlimited/-1/g'; }
            cat >/etc/containers/containers.conf <<END
            [containers]
            cgroups = "disabled"
            default_ulimits = ["nofile=$(limit nofile)", "nproc=$(limit nproc)"]
            http_proxy = false
            log_driver = "k8s-file"
            [engine]
            cgroup_manager = "cgroupfs"
            events_logger = "none"
            runtime = "crun"
            END
            podman load --quiet --input %s
            """;

    private final NetworkHosts hosts;
    private final String engineMachine;
    private final Path folder;

    Podman(NetworkHosts hosts, String engineMachine, Path folder) throws IOException, InterruptedException {
        assertThat(SystemTool.missingFor("podman", List.of("podman", "crun", "jq")))
                .as("what podman lacks; run: sudo .ci/install containers")
                .isEmpty();
        this.hosts = hosts;
        this.engineMachine = engineMachine;
        this.folder = folder;
        run(INSTALL.formatted(
                quote(hosts.newCgroup().toString()),
                quote(ReleaseFiles.get().image().toString())));
    }

    /** Runs a script in which {@code podman} works, and returns its output. Throws if it fails. */
    String run(String script) {
        return hosts.run(engineMachine, script);
    }

    /** Starts a script like {@link #run}. Its output is appended to {@code name.txt}. */
    Process start(String name, String script) throws IOException {
        return hosts.command(engineMachine, script)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        folder.resolve(name + ".txt").toFile()))
                .start();
    }

    /** Starts a container, and returns when {@link #exec} can enter it. The process lives as long as the container. */
    Process startContainer(String name, String machine, Map<String, String> environment, String arguments)
            throws IOException {
        Process container = start(name, "exec " + runCommand(machine, environment, "--name " + name + " " + arguments));
        NetworkHosts.await("the start of " + name, () -> {
            assertThat(container.isAlive())
                    .as("%s runs; its output is in %s", name, folder)
                    .isTrue();
            return run("podman ps --format '{{.Names}}'").lines().anyMatch(name::equals);
        });
        return container;
    }

    /**
     * Returns the command that runs a container in the foreground.
     *
     * @param arguments further options of {@code podman run}, the image and its arguments, in the syntax of the shell
     */
    String runCommand(String machine, Map<String, String> environment, String arguments) {
        var command = new StringBuilder("podman run --rm --pull=never --network ns:/var/netns/")
                .append(hosts.networkNamespace(machine))
                .append(" --no-hosts --volume ")
                .append(quote(hosts.hostsFile() + ":/etc/hosts:ro"))
                .append(" --env ")
                .append(quote("RAFTLOG_JAVA_OPTS=" + NetworkHosts.SMALL_JVM));
        environment.forEach((name, value) -> command.append(" --env ").append(quote(name + "=" + value)));
        return command + " " + arguments;
    }

    /** Runs a script with the shell and the programs of a container, and returns its output. Throws if it fails. */
    String exec(String container, String script) {
        return run("podman exec " + container + " sh -euc " + quote(script));
    }
}

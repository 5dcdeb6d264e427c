package io.raftlog.docs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.common.OwnerOnly;
import io.raftlog.fault.net.NodeCables;
import io.raftlog.fault.system.SystemTool;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tools.cluster.NodeLocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/**
 * Simulates machines named rl1, rl2 and so on, using network, process and mount namespaces. Each machine's working directory contains the
 * same {@code cluster.pem}. Changes to {@code /etc}, {@code /opt}, {@code /usr/local} and {@code /var} are kept in memory, and discarded with
 * the machine. Only {@code /var/log} is in the test's directory, so that it can be read after a failure. Nodes run on them in {@link Podman},
 * or in a {@link SystemdHost}. Requires root; see {@link #unavailable}.
 *
 * <p>Confined to one thread.
 */
final class NetworkHosts implements AutoCloseable {
    /** Limits the heap and the JIT compiler, because all machines share the memory and cores of one host. */
    static final String SMALL_JVM = "-Xms128m -Xmx384m -XX:TieredStopAtLevel=1";

    private static final long DEADLINE_SECONDS = 150;
    private static final int HOSTS_FILE_BYTES = 4096;

    /**
     * The script of a machine's init process. It exits when its standard input is closed, which kills all processes of
     * the machine.
     */
    private static final String MACHINE = """
            mount -t tmpfs tmpfs "$1"
            for folder in etc opt usr/local var; do
                mkdir -p "$1/new/$folder" "$1/work/$folder"
                mount -t overlay overlay -o "lowerdir=/$folder,upperdir=$1/new/$folder,workdir=$1/work/$folder" "/$folder"
            done
            hostname "$2"
            mkdir -p /var/download "$1-log"
            mount --bind "$1-log" /var/log
            rm -rf /var/log/*
            mount --bind -o ro "$1-hosts" /etc/hosts
            cp "$3/cluster.pem" /var/download
            echo "$2 is on"
            # The shell stays process 1, because it reaps orphans.
            cat
            exit
            """;

    private final Path folder;
    private final NodeCables cables;
    private final Map<String, Process> machines = new LinkedHashMap<>();
    private final Map<String, String> addresses = new LinkedHashMap<>();
    private final Map<String, String> clusterNames = new LinkedHashMap<>();
    private final List<Cgroup> cgroups = new ArrayList<>();

    private NetworkHosts(Path folder, NodeCables cables) {
        this.folder = folder;
        this.cables = cables;
    }

    /** Returns the reason why machines cannot be simulated on this host, or empty if they can. */
    static Optional<String> unavailable() {
        return NodeCables.unavailable()
                .or(() -> SystemTool.missingFor("creating machines", List.of("unshare", "nsenter", "mount", "curl")));
    }

    /** @param folder the directory for the machines' files */
    static NetworkHosts on(Path folder, int count) throws IOException {
        OwnerOnly.write(
                folder.resolve("cluster.pem"),
                ClusterAuthority.create(Instant.now()).toPem());
        var hosts = new NetworkHosts(folder, NodeCables.create(count));
        try {
            for (int number = 1; number <= count; number++) {
                hosts.start(number);
            }
            hosts.publishNames();
            return hosts;
        } catch (IOException | RuntimeException e) {
            hosts.close();
            throw e;
        }
    }

    private void start(int number) throws IOException {
        String name = "rl" + number;
        writeNames(hostsFile(name), "");
        Process machine = new ProcessBuilder(
                        "nsenter",
                        "--net=/run/netns/" + networkNamespace(name),
                        "unshare",
                        "--mount",
                        "--uts",
                        "--pid",
                        "--fork",
                        "--mount-proc",
                        "--kill-child",
                        "sh",
                        "-euc",
                        MACHINE,
                        "machine",
                        Files.createDirectory(folder.resolve(name)).toString(),
                        name,
                        folder.toString())
                .redirectErrorStream(true)
                .start();
        machines.put(name, machine);
        addresses.putIfAbsent(name, location(number).host());
        String line = machine.inputReader().readLine();
        if (!(name + " is on").equals(line)) {
            throw new IOException("cannot start machine " + name + ": " + line);
        }
    }

    private NodeLocation location(int number) {
        return Objects.requireNonNull(cables.locations().get(number));
    }

    String networkNamespace(String machine) {
        return location(number(machine)).networkNamespace().orElseThrow();
    }

    /** Returns the directory of a new control group, which is deleted with the machines. */
    Path newCgroup() throws IOException {
        Cgroup cgroup = Cgroup.create();
        cgroups.add(cgroup);
        return cgroup.directory();
    }

    /** The file that containers mount as {@code /etc/hosts}. */
    Path hostsFile() {
        return folder.resolve("hosts");
    }

    /** The {@code /etc/hosts} of a machine. */
    Path hostsFile(String machine) {
        return folder.resolve(machine + "-hosts");
    }

    /** Replaces the lines that a cluster has in {@code /etc/hosts}, on all machines and in all containers. */
    void publishNames(String cluster, String lines) throws IOException {
        if (!lines.equals(clusterNames.put(cluster, lines))) {
            publishNames();
        }
    }

    /** Writes {@code /etc/hosts}. On a machine, its own name resolves to a loopback address, as on Debian. */
    private void publishNames() throws IOException {
        for (String machine : machines.keySet()) {
            writeNames(hostsFile(machine), names(machine));
        }
        writeNames(hostsFile(), names(""));
    }

    /** A mounted file does not follow a rename. It is padded and not truncated, so that no reader finds it empty. */
    private static void writeNames(Path file, String names) throws IOException {
        Files.writeString(
                file,
                names + "\n".repeat(HOSTS_FILE_BYTES - names.length()),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    }

    private String names(String machine) {
        var names = new StringBuilder("127.0.0.1 localhost\n");
        addresses.forEach(
                (name, address) -> names.append((name.equals(machine) ? "127.0.1.1" : address) + " " + name + "\n"));
        return names + String.join("", clusterNames.values());
    }

    /** Waits for a condition on the machines. An assertion that fails in it ends the wait. */
    static void await(String description, Callable<Boolean> condition) {
        await(description, Duration.ofMinutes(5), condition);
    }

    static void await(String description, Duration timeout, Callable<Boolean> condition) {
        Awaitility.await(description)
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(1))
                .atMost(timeout)
                .until(condition);
    }

    /** Returns the standard output and error of the script. Throws if it fails. */
    String run(String machine, String script) {
        try {
            Path printed = Files.createTempFile(folder, machine, ".txt");
            Process process = command(machine, script)
                    .redirectErrorStream(true)
                    .redirectOutput(printed.toFile())
                    .start();
            boolean ended = process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS);
            process.destroyForcibly();
            String text = Files.readString(printed, UTF_8);
            if (!ended || process.exitValue() != 0) {
                throw new AssertionError("on " + machine + ", "
                        + (ended ? "exit code " + process.exitValue() : "timeout") + " of\n" + script + "\n" + text);
            }
            return text;
        } catch (IOException e) {
            throw new AssertionError(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /** Returns a builder for a process that runs the script on the machine. The process ends with the machine. */
    ProcessBuilder command(String machine, String script) {
        List<String> command = new ArrayList<>(List.of("nsenter", "--target"));
        command.add(Long.toString(process(machine)
                .children()
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(machine + " is off"))
                .pid()));
        command.addAll(List.of("--mount", "--uts", "--net", "--pid", "sh", "-euc", "cd /var/download\n" + script));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().keySet().removeIf(name -> name.startsWith("RAFTLOG_"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        return builder;
    }

    private Process process(String machine) {
        return Objects.requireNonNull(machines.get(machine), machine);
    }

    String address(String machine) {
        return Objects.requireNonNull(addresses.get(machine), machine);
    }

    /** Changes the machine's IP address, and updates {@code /etc/hosts} on all machines. */
    void move(String machine) throws IOException {
        changeAddress(machine);
        publishNames();
    }

    /** Changes the machine's IP address, and leaves the names to the caller. */
    void changeAddress(String machine) {
        String old = address(machine);
        int dot = old.lastIndexOf('.') + 1;
        String address = old.substring(0, dot) + ((Integer.parseInt(old.substring(dot)) + 100) % 200);
        run(machine, "ip addr del " + old + "/24 dev eth0; ip addr add " + address + "/24 dev eth0");
        addresses.put(machine, address);
    }

    /** Disconnects the machine: all its packets are lost, and no connection is closed. */
    void pullCable(String machine) {
        cables.pull(number(machine));
    }

    void plugCable(String machine) {
        cables.plug(number(machine));
    }

    private static int number(String machine) {
        return Integer.parseInt(machine.substring("rl".length()));
    }

    /** Ends all processes of the machine, deletes its files, and starts a new machine with its name. */
    void replace(String machine) throws IOException {
        end(process(machine));
        Files.delete(folder.resolve(machine));
        start(number(machine));
        publishNames();
    }

    private static void end(Process machine) {
        machine.children().forEach(ProcessHandle::destroyForcibly);
        machine.destroyForcibly();
        machine.onExit().join();
    }

    @Override
    public void close() {
        machines.values().forEach(NetworkHosts::end);
        cables.close();
        cgroups.forEach(Cgroup::delete);
    }

    static String quote(String text) {
        return "'" + text.replace("'", "'\\''") + "'";
    }
}

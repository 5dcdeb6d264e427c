package io.raftlog.docs;

import static io.raftlog.docs.NetworkHosts.quote;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;

/**
 * A new Debian with a JRE and a real systemd, which {@code .ci/debian} has installed. It boots in a container on one of the {@link
 * NetworkHosts}, has that machine's name and network, and ends with it. Its changes are kept in memory.
 *
 * <p>Confined to one thread.
 */
@SuppressWarnings("InlineFormatString") // A long template reads better with a name.
final class SystemdHost {
    private static final Path DEBIAN = Repository.ROOT.resolve("target/debian");

    /** The arguments are the Debian, the control group, the file with the names of hosts, and {@link #INIT}. */
    private static final String BOOT = """
            mkdir /var/systemd
            mount -t tmpfs tmpfs /var/systemd
            cd /var/systemd
            mkdir new work root
            mount -t overlay overlay -o lowerdir=%s,upperdir=new,workdir=work root
            echo $$ >%s/cgroup.procs
            touch root/etc/hosts
            mount --bind -o ro %s root/etc/hosts
            hostname >root/etc/hostname
            exec unshare --mount --pid --uts --ipc --cgroup --fork sh -euc %s
            """;

    /** The kernel is shared, so its settings are read-only, and the units that would change them or use a terminal are masked. */
    private static final String INIT = """
            read -r pid _ </proc/self/stat
            cd root
            mount -t proc proc proc
            mount --bind -o ro proc/sys proc/sys
            mount -t sysfs -o ro sysfs sys
            mount -t cgroup2 cgroup2 sys/fs/cgroup
            mount -t tmpfs -o mode=755 tmpfs dev
            mount -t tmpfs -o mode=755 tmpfs run
            for device in null zero full random urandom tty; do
                touch dev/$device
                mount --bind /dev/$device dev/$device
            done
            for unit in systemd-binfmt.service proc-sys-fs-binfmt_misc.automount getty.target timers.target; do
                ln -sf /dev/null etc/systemd/system/$unit
            done
            exec 3>../pid
            pivot_root . mnt
            umount --lazy /mnt
            echo $pid >&3
            exec env -i container=other /lib/systemd/systemd 3>&-
            """;

    /** A script that gives the node's unit {@link NetworkHosts#SMALL_JVM}. */
    static final String LIMIT_JVM = "echo 'RAFTLOG_JAVA_OPTS=\"" + NetworkHosts.SMALL_JVM + "\"' >/etc/default/raftlog";

    private static final String PID = "$(cat /var/systemd/pid)";

    private final NetworkHosts hosts;
    private final String machine;

    /** Boots the host, and waits until systemd has started all units. */
    SystemdHost(NetworkHosts hosts, String machine, Path folder) throws IOException {
        assertThat(DEBIAN)
                .as("the Debian to boot; run: sudo .ci/install systemd")
                .isDirectory();
        this.hosts = hosts;
        this.machine = machine;
        Process systemd = hosts.command(
                        machine,
                        BOOT.formatted(
                                quote(DEBIAN.toString()),
                                quote(hosts.newCgroup().toString()),
                                quote(hosts.hostsFile(machine).toString()),
                                quote(INIT)))
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve(machine + "-systemd.txt").toFile())
                .start();
        NetworkHosts.await("the boot of " + machine, () -> {
            assertThat(systemd.isAlive())
                    .as("systemd runs on %s; its output is in %s", machine, folder)
                    .isTrue();
            return !hosts.run(machine, "cat /var/systemd/pid 2>/dev/null || true")
                            .isEmpty()
                    && run("systemctl is-system-running || true").matches("(running|degraded)\n");
        });
    }

    /** Runs a script as root in {@code /root}, and returns its output. Throws with the end of the journal if it fails. */
    String run(String script) {
        return hosts.run(
                machine,
                "nsenter --all --target " + PID
                        + " env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin sh -euc "
                        + quote("trap '[ $? = 0 ] || journalctl --lines 40' EXIT; cd\n" + script));
    }

    /** Copies a file into {@code /root}. */
    void download(Path file) {
        hosts.run(machine, "cp " + quote(file.toString()) + " /proc/" + PID + "/root/root/");
    }

    /** Installs the Debian package of this build, or installs it again as an upgrade. Returns the output of dpkg. */
    String installPackage() throws IOException, InterruptedException {
        Path file = ReleaseFiles.get().debianPackage();
        download(file);
        return run("dpkg --install " + file.getFileName() + " </dev/null\n" + LIMIT_JVM);
    }

    /** Returns a property of a unit, such as {@code ActiveState}. */
    String property(String unit, String name) {
        return run("systemctl show --value --property " + name + " " + unit).strip();
    }
}

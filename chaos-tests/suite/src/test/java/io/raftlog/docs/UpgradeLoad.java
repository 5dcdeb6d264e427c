package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.release.PreviousRelease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Instances of {@link DrillApplication} on the cluster of rl1, rl2 and rl3. They share their groups and their queue, whatever the version
 * of their SDK.
 *
 * <p>Confined to one thread.
 */
final class UpgradeLoad {
    static final String MACHINE = "rl4";

    /** An instance has eight workers. So each gets some of the long jobs, and short jobs still run. */
    private static final int LONG_JOBS_FOR_EACH_INSTANCE = 5;

    interface Procedure {
        void run() throws Exception;
    }

    private interface Output {
        List<String> of(DrillApplication.Running instance) throws IOException;
    }

    private final NetworkHosts network;
    private final ArchiveHosts hosts;
    private final Path folder;
    private final List<DrillApplication.Running> instances = new ArrayList<>();
    private int longJobs;

    /** Creates the users, and the topics in place of the one from the page on the setup. */
    UpgradeLoad(NetworkHosts network, ArchiveHosts hosts, Path folder) throws IOException {
        this.network = network;
        this.hosts = hosts;
        this.folder = folder;
        hosts.run("rl1", "raftlog topic delete orders --yes\n" + DrillApplication.SETUP);
        for (String login : List.of("shop.profile", "backoffice.profile", "billing.properties")) {
            Files.writeString(folder.resolve(login), hosts.run("rl1", "cat " + login));
        }
    }

    void startWithSdkOf(PreviousRelease release) throws IOException {
        Path client = release.distribution().resolve("lib/raftlog-client-unshaded-" + release.version() + ".jar");
        Path protocol = client.resolveSibling("raftlog-protocol-" + release.version() + ".jar");
        assertThat(start("old", client, protocol).sdk()).endsWith(client.toString());
    }

    void startWithThisSdk() throws IOException {
        start("new");
    }

    private DrillApplication.Running start(String name, Path... sdk) throws IOException {
        DrillApplication.Running instance = DrillApplication.start(network, MACHINE, name, "rl1", folder, sdk);
        instances.add(instance);
        instance.awaitOrders(25);
        return instance;
    }

    /** Runs a procedure while long jobs run, and then lets them finish. Returns each of them as often as it has begun. */
    List<String> withLongJobs(Procedure procedure) throws Exception {
        List<String> jobs = IntStream.range(0, LONG_JOBS_FOR_EACH_INSTANCE * instances.size())
                .mapToObj(number -> DrillApplication.LONG + (longJobs + number))
                .toList();
        longJobs += jobs.size();
        hosts.run("rl1", "printf '%s\\n' " + String.join(" ", jobs) + " | raftlog produce orders");
        await("the start of the long jobs", DrillApplication.Running::begun, jobs);

        procedure.run();

        for (String job : jobs) {
            Files.createFile(folder.resolve(job));
        }
        await("the end of the long jobs", DrillApplication.Running::shipped, jobs);
        return ofAll(DrillApplication.Running::begun).stream()
                .filter(jobs::contains)
                .toList();
    }

    /**
     * Stops the orders. Each must have been acknowledged and shipped, and must have exactly one invoice and one receipt.
     *
     * @param raftlog the command on rl1 that reads the topics
     */
    void finish(String raftlog) throws IOException {
        for (DrillApplication.Running instance : instances) {
            instance.closeShop();
            assertThat(instance.errors()).content().doesNotContain("was not acknowledged");
        }
        List<String> orders = read(raftlog, "orders");
        assertThat(orders).doesNotHaveDuplicates().containsAll(ofAll(DrillApplication.Running::acknowledged));
        for (String output : List.of("invoices", "receipts")) {
            NetworkHosts.await("the " + output, () -> new HashSet<>(read(raftlog, output)).containsAll(orders));
            assertThat(read(raftlog, output)).as(output).hasSameSizeAs(orders);
        }
        await("the jobs", DrillApplication.Running::shipped, orders);
    }

    private List<String> read(String raftlog, String topic) throws IOException {
        // Without a profile the command would read the node's configuration, whose new settings an old version refuses.
        return hosts.run(
                        "rl1",
                        "RAFTLOG_PROFILE=./auditor.profile %s consume %s -e 2>errors || { cat errors; exit 1; }"
                                .formatted(raftlog, topic))
                .lines()
                .toList();
    }

    private void await(String description, Output output, List<String> expected) {
        NetworkHosts.await(description, () -> new HashSet<>(ofAll(output)).containsAll(expected));
    }

    private List<String> ofAll(Output output) throws IOException {
        List<String> lines = new ArrayList<>();
        for (DrillApplication.Running instance : instances) {
            instance.requireAlive();
            lines.addAll(output.of(instance));
        }
        return lines;
    }
}

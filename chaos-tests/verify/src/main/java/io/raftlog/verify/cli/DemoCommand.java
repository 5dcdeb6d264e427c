package io.raftlog.verify.cli;

import io.raftlog.demo.Demo;
import io.raftlog.demo.DemoResult;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cluster.AnyPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalClusterException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "demo",
        description = "Write records to three nodes, kill one halfway, and compare what is read with what was"
                + " acknowledged.",
        footer = {"", "Exit code 0 only if nothing acknowledged was lost, duplicated, reordered or altered; else 5."})
public final class DemoCommand extends Subcommand {
    private static final int NODES = 3;

    @Option(
            names = "--records",
            paramLabel = "N",
            description = "The number of generated records. Default: ${DEFAULT-VALUE}.")
    long records = 100_000;

    @Option(
            names = "--keys",
            paramLabel = "N",
            description = "The number of different keys. Default: ${DEFAULT-VALUE}.")
    int keys = 1_000;

    @Option(
            names = "--input",
            paramLabel = "FILE",
            description = "Send the lines of this file instead, a few million at most. It may be gzipped.")
    @Nullable
    Path input;

    @Option(names = "--key-field", paramLabel = "NAME", description = "With --input: the JSON field that is the key.")
    @Nullable
    String keyField;

    @Option(names = "--keep", description = "Keep the cluster running afterwards.")
    boolean keep;

    @Override
    protected ExitCode run() throws Exception {
        logOnly("ERROR");
        validateOptions();
        Demo demo = demo();
        demo.announce();
        long begun = System.nanoTime();
        TemporaryResource<LocalCluster> cluster = AnyPorts.start(this::start);
        Duration startTime = Duration.ofNanos(System.nanoTime() - begun);
        boolean passed = false;
        try {
            DemoResult result = demo.run(cluster.get(), startTime);
            output().print(result, Demo::lines);
            passed = result.verdict().passed();
            return passed ? ExitCode.OK : ExitCode.CHECK_FAILED;
        } finally {
            finish(cluster, passed);
        }
    }

    private TemporaryResource<LocalCluster> start(int firstPort) throws IOException {
        TemporaryResource<LocalCluster> cluster = TemporaryResource.of(() -> create(firstPort), LocalCluster::destroy);
        try {
            cluster.get().start(Demo.START_TIMEOUT, ready -> {});
            return cluster;
        } catch (RuntimeException e) {
            if (e instanceof LocalClusterException local && local.isPortConflict()) {
                cluster.remove();
            } else {
                finish(cluster, false);
            }
            throw e;
        }
    }

    private static LocalCluster create(int firstPort) throws IOException {
        return LocalCluster.create(
                Files.createTempDirectory("raftlog-demo-"),
                LocalCluster.Layout.DEFAULT.withNodes(NODES).withFirstPort(firstPort));
    }

    private void validateOptions() {
        if (records < 2 || keys < 1) {
            throw CommandFailure.usage("--records must be at least 2 and --keys at least 1");
        }
        if ((input == null) != (keyField == null)) {
            throw CommandFailure.usage("--input and --key-field must be used together");
        }
        if (input != null && !Files.isReadable(stdio().directory().resolve(input))) {
            throw CommandFailure.of(ErrorCode.NOT_FOUND, "cannot read " + input);
        }
    }

    private Demo demo() throws InterruptedException {
        if (input == null || keyField == null) {
            return Demo.generated(records, keys, this::progress);
        }
        try {
            return Demo.ofFile(stdio().directory().resolve(input), keyField, this::progress);
        } catch (IOException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    private void progress(String line) {
        if (output().format().isText()) {
            print(line);
        } else {
            say(line);
        }
    }

    /**
     * Removes the cluster, unless {@code --keep} is set. After a failure, its data and logs are kept for inspection.
     */
    private void finish(TemporaryResource<LocalCluster> cluster, boolean passed) {
        if (keep) {
            cluster.finish(kept -> {
                say("        the cluster keeps running:  export RAFTLOG_DATA="
                        + Names.shellWord(kept.root().toString()));
                say("        then:  raftlog local status     raftlog consume demo -n 3     raftlog local destroy");
            });
        } else if (passed) {
            cluster.remove();
        } else {
            cluster.finish(kept -> {
                kept.stop();
                say("        data and logs are kept in " + kept.root());
            });
        }
    }
}

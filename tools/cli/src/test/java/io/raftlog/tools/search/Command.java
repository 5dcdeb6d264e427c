package io.raftlog.tools.search;

import io.raftlog.common.DaemonThreads;
import io.raftlog.tools.cli.TestStdio;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/** A finished run of {@code raftlog} in this JVM. Immutable. */
record Command(boolean succeeded, String stdout, String stderr) {
    /** A command may wait for ever, as for a transaction that no coordinator ends. It is interrupted after this many timeouts. */
    private static final int MAX_TIMEOUTS = 6;

    /** Runs a command against these nodes, and supervises the machines meanwhile. */
    static Command run(Machines machines, Collection<Integer> nodes, Duration timeout, List<String> arguments)
            throws IOException {
        String bootstrap = nodes.stream().map(machines.network()::clientAddress).collect(Collectors.joining(","));
        TestStdio stdio = TestStdio.create(machines.folder(), Map.of("RAFTLOG_BOOTSTRAP", bootstrap), "");
        List<String> all = new ArrayList<>(arguments);
        all.add("--timeout=" + timeout.toSeconds() + "s");
        var succeeded = new AtomicBoolean();
        Thread thread = DaemonThreads.start("command", () -> succeeded.set(stdio.run(all.toArray(String[]::new)) == 0));
        if (!machines.await(timeout.multipliedBy(MAX_TIMEOUTS), () -> !thread.isAlive())) {
            thread.interrupt();
            machines.await(timeout.multipliedBy(MAX_TIMEOUTS), () -> !thread.isAlive());
        }
        return new Command(succeeded.get(), stdio.stdout(), stdio.stderr());
    }

    /** Its messages in one line. */
    String messages() {
        return stderr.strip().replaceAll("\\s*\n\\s*", "; ");
    }
}

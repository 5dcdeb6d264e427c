package io.raftlog.verify;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.DaemonThreads;
import io.raftlog.tools.cluster.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Runs all clients of a verification, each on its own thread.
 *
 * <p>Can be started and stopped once.
 */
final class Workload implements AutoCloseable {
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(200);
    /** How long the clients may take to stop. It must be longer than any timeout of a client. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(90);

    /** How long the workload waits for one second's worth of sends to be acknowledged. */
    private static final Duration STAGE_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final StopSignal stop = new StopSignal();
    private final WorkloadCounters counters;
    private final double rate;
    /** The indexes in {@code clients} at which a new stage of the ramp-up begins. */
    private final Set<Integer> stageStarts = new HashSet<>();

    private final List<WorkloadClient> clients = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final Queue<String> unexpectedFailures = new ConcurrentLinkedQueue<>();

    /**
     * Creates all clients that the library supports.
     *
     * @param cluster empty for an external cluster
     */
    static Workload complete(
            ClientLibrary library,
            Optional<LocalCluster> cluster,
            WorkloadClient.Factory extra,
            WorkloadPlan plan,
            WorkloadJournal journal) {
        Workload workload = portable(library, plan, journal, 0);
        library.ownWorkloads(plan, journal, workload.stop).forEach(workload::add);
        extra.create(plan, journal, workload.stop).forEach(workload::add);
        if (plan.churn()) {
            workload.add(new ChurnWorkload(cluster.orElseThrow(), plan, journal, workload.stop));
        }
        return workload;
    }

    /**
     * Creates the clients that every library supports. Their only state is in the plan's topics and groups, so another
     * workload can continue their history on a copy.
     *
     * @param base is added to the numbers of the writers, which are part of their values
     */
    static Workload portable(ClientLibrary library, WorkloadPlan plan, WorkloadJournal journal, int base) {
        return new Workload(library, plan, journal, base);
    }

    private Workload(ClientLibrary library, WorkloadPlan plan, WorkloadJournal journal, int base) {
        counters = journal.counters();
        rate = plan.rate();
        for (int lane = 1; lane <= plan.lanes(); lane++) {
            add(new ProducerWorkload(base + lane, library, plan, journal, stop));
        }
        for (int poller = 1; poller <= plan.pollers(); poller++) {
            add(new ConsumerWorkload(poller, library, plan, journal, stop));
        }
        for (int member = 1; member <= plan.members(); member++) {
            add(new GroupWorkload(member, library, plan, journal, stop));
        }
        add(new EndOffsetWorkload(library, plan, journal, stop));
        stageStarts.add(clients.size());
        if (plan.copiers() > 0) {
            addTransactions(library, plan, journal, base);
        }
        stageStarts.add(clients.size());
    }

    private void add(WorkloadClient client) {
        clients.add(client);
        threads.add(DaemonThreads.create("verify-" + client.name(), () -> runUntilStopped(client)));
    }

    private void addTransactions(ClientLibrary library, WorkloadPlan plan, WorkloadJournal journal, int base) {
        for (int number = 1; number <= plan.copiers(); number++) {
            int lane = base + number;
            add(new CopyWorkload(lane, library, plan, journal, stop));
            library.transactionalSenders()
                    .ifPresent(senders -> add(new TransactionWorkload(lane, senders, plan, journal, stop)));
        }
        add(new ConsumerWorkload(plan.pollers() + 1, library, plan.copies(), journal, stop));
        add(new EndOffsetWorkload(library, plan.copies(), journal, stop));
    }

    /**
     * Starts the clients in stages: producers and consumers, then transactions, then the workloads that only this
     * client library supports. If all clients started at once, requests to nodes with cold JVMs would time out, and the
     * retries would keep them overloaded.
     */
    void start() throws InterruptedException {
        for (int i = 0; i < threads.size(); i++) {
            if (stageStarts.contains(i)) {
                awaitOneSecondOfSends();
            }
            threads.get(i).start();
        }
        counters.endRampUp();
    }

    /**
     * Waits until as many sends are acknowledged as the workload plans per second. A timeout is not an error here,
     * because the checker reports long periods without acknowledgements.
     */
    void awaitOneSecondOfSends() throws InterruptedException {
        double target = counters.acknowledged() + rate;
        long deadline = System.nanoTime() + STAGE_TIMEOUT.toNanos();
        while (counters.acknowledged() < target && deadline - System.nanoTime() > 0) {
            stop.await(POLL_INTERVAL);
        }
    }

    private void runUntilStopped(WorkloadClient client) {
        try {
            while (!stop.requested()) {
                try {
                    client.run();
                } catch (RaftlogException e) {
                    // The client could not even connect, so there was no operation to record.
                    stop.await(RETRY_BACKOFF);
                } catch (RuntimeException e) {
                    unexpectedFailures.add(client.name() + ": " + e);
                    stop.await(RETRY_BACKOFF);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            client.end();
        }
    }

    /**
     * Stops all clients and waits for them. Returns a problem for each client that hangs, and for each exception other
     * than the expected {@link RaftlogException}.
     */
    List<String> finish() throws InterruptedException {
        stop.request();
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        List<String> problems = new ArrayList<>();
        for (Thread thread : threads) {
            thread.join(
                    Math.max(1, Duration.ofNanos(deadline - System.nanoTime()).toMillis()));
            if (thread.isAlive()) {
                problems.add(thread.getName() + " hangs: one of its requests never completed");
            }
        }
        problems.addAll(unexpectedFailures);
        return problems;
    }

    /** Runs the final operations of all stopped clients in parallel, and returns the failures. */
    List<String> lastOperations() throws InterruptedException {
        Queue<String> failures = new ConcurrentLinkedQueue<>();
        List<Thread> finishing = new ArrayList<>();
        for (int i = 0; i < clients.size(); i++) {
            WorkloadClient client = clients.get(i);
            if (!threads.get(i).isAlive()) {
                finishing.add(DaemonThreads.create("verify-" + client.name(), () -> {
                    try {
                        client.finish();
                    } catch (InterruptedException | RuntimeException e) {
                        failures.add(client.name() + " could not finish: " + e);
                    }
                }));
            }
        }
        threads.addAll(finishing);
        finishing.forEach(Thread::start);
        for (Thread thread : finishing) {
            thread.join();
        }
        return List.copyOf(failures);
    }

    /** Signals the remaining clients to stop and interrupts them, without waiting. */
    @Override
    public void close() {
        stop.request();
        threads.forEach(Thread::interrupt);
    }
}

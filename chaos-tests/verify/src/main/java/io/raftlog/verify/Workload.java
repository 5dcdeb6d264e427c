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

    /** @param cluster empty for an external cluster */
    Workload(ClientLibrary library, Optional<LocalCluster> cluster, WorkloadPlan plan, WorkloadJournal journal) {
        counters = journal.counters();
        rate = plan.rate();
        for (int lane = 1; lane <= plan.lanes(); lane++) {
            clients.add(new ProducerWorkload(lane, library, plan, journal, stop));
        }
        for (int poller = 1; poller <= plan.pollers(); poller++) {
            clients.add(new ConsumerWorkload(poller, library, plan, journal, stop));
        }
        for (int member = 1; member <= plan.members(); member++) {
            clients.add(new GroupWorkload(member, library, plan, journal, stop));
        }
        clients.add(new EndOffsetWorkload(library, plan, journal, stop));
        stageStarts.add(clients.size());
        if (plan.copiers() > 0) {
            addTransactions(library, plan, journal);
        }
        stageStarts.add(clients.size());
        clients.addAll(library.ownWorkloads(plan, journal, stop));
        if (plan.churn()) {
            clients.add(new ChurnWorkload(cluster.orElseThrow(), plan, journal, stop));
        }
        for (WorkloadClient client : clients) {
            Thread thread = DaemonThreads.create("verify-" + client.name(), () -> runUntilStopped(client));
            threads.add(thread);
        }
    }

    private void addTransactions(ClientLibrary library, WorkloadPlan plan, WorkloadJournal journal) {
        for (int number = 1; number <= plan.copiers(); number++) {
            int lane = number;
            clients.add(new CopyWorkload(lane, library, plan, journal, stop));
            library.transactionalSenders()
                    .ifPresent(senders -> clients.add(new TransactionWorkload(lane, senders, plan, journal, stop)));
        }
        clients.add(new ConsumerWorkload(plan.pollers() + 1, library, plan.copies(), journal, stop));
        clients.add(new EndOffsetWorkload(library, plan.copies(), journal, stop));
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
    private void awaitOneSecondOfSends() throws InterruptedException {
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

    /** Returns the exceptions that clients threw, other than the expected {@link RaftlogException}. */
    List<String> unexpectedFailures() {
        return List.copyOf(unexpectedFailures);
    }

    /** Stops all clients and waits for them; returns the names of those that hang. */
    List<String> finish() throws InterruptedException {
        stop.request();
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        List<String> hanging = new ArrayList<>();
        for (Thread thread : threads) {
            thread.join(
                    Math.max(1, Duration.ofNanos(deadline - System.nanoTime()).toMillis()));
            if (thread.isAlive()) {
                hanging.add(thread.getName());
            }
        }
        return hanging;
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

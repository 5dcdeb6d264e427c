package io.raftlog.verify;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.DaemonThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * All clients of a run, each with a thread of its own.
 *
 * <p>Can be started and stopped once.
 */
final class Workload implements AutoCloseable {
    private static final Duration BEFORE_TRYING_AGAIN = Duration.ofMillis(200);
    /** Longer than any timeout of a client. */
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    /** The most that a stage of the ramp-up takes. */
    private static final Duration STAGE_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final Stop stop = new Stop();
    private final WorkloadCounters counters;
    private final double rate;
    /** The indexes of the clients that begin a later stage of the ramp-up. */
    private final Set<Integer> stageStarts = new HashSet<>();

    private final List<Client> clients = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final Queue<String> surprises = new ConcurrentLinkedQueue<>();

    Workload(ClientLibrary library, WorkloadPlan plan, Journal journal) {
        counters = journal.tally();
        rate = plan.rate();
        for (int lane = 1; lane <= plan.lanes(); lane++) {
            clients.add(new SendLane(lane, library, plan, journal, stop));
        }
        for (int poller = 1; poller <= plan.pollers(); poller++) {
            clients.add(new AssignedPoller(poller, library, plan, journal, stop));
        }
        for (int member = 1; member <= plan.members(); member++) {
            clients.add(new GroupWorkload(member, library, plan, journal, stop));
        }
        clients.add(new EndReader(library, plan, journal, stop));
        stageStarts.add(clients.size());
        if (plan.copiers() > 0) {
            addTransactions(library, plan, journal);
        }
        stageStarts.add(clients.size());
        clients.addAll(library.ownWorkloads(plan, journal, stop));
        for (Client client : clients) {
            Thread thread = DaemonThreads.create("verify-" + client.name(), () -> live(client));
            threads.add(thread);
        }
    }

    private void addTransactions(ClientLibrary library, WorkloadPlan plan, Journal journal) {
        for (int number = 1; number <= plan.copiers(); number++) {
            int lane = number;
            clients.add(new Copier(lane, library, plan, journal, stop));
            library.transactionalSenders()
                    .ifPresent(senders -> clients.add(new TransactionLane(lane, senders, plan, journal, stop)));
        }
        clients.add(new AssignedPoller(plan.pollers() + 1, library, plan.copies(), journal, stop));
        clients.add(new EndReader(library, plan.copies(), journal, stop));
    }

    /**
     * Starts the clients in stages: producers and consumers, then transactions, then the library's own workloads. Cold JVMs
     * that get all clients at once answer later than the short request timeouts, and the retries keep them overloaded.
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

    /** Takes longer on a slower machine. A cluster that acknowledges nothing is the checker's finding. */
    private void awaitOneSecondOfSends() throws InterruptedException {
        double target = counters.acknowledged() + rate;
        long deadline = System.nanoTime() + STAGE_TIMEOUT.toNanos();
        while (counters.acknowledged() < target && deadline - System.nanoTime() > 0) {
            stop.await(POLL_INTERVAL);
        }
    }

    private void live(Client client) {
        try {
            while (!stop.requested()) {
                try {
                    client.life();
                } catch (RaftlogException e) {
                    // The client could not even connect, so there was no operation to record.
                    stop.await(BEFORE_TRYING_AGAIN);
                } catch (RuntimeException e) {
                    surprises.add(client.name() + ": " + e);
                    stop.await(BEFORE_TRYING_AGAIN);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            client.end();
        }
    }

    /** Exceptions that the client library does not declare. */
    List<String> surprises() {
        return List.copyOf(surprises);
    }

    /** Stops all clients and waits for them; returns the names of those that hang. */
    List<String> finish() throws InterruptedException {
        stop.request();
        long deadline = System.nanoTime() + PATIENCE.toNanos();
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

    /** Lets all clients that have stopped make their last operations, at the same time; returns what failed. */
    List<String> lastOperations() throws InterruptedException {
        Queue<String> failures = new ConcurrentLinkedQueue<>();
        List<Thread> finishing = new ArrayList<>();
        for (int i = 0; i < clients.size(); i++) {
            Client client = clients.get(i);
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

    /** Stops what still runs, without waiting. */
    @Override
    public void close() {
        stop.request();
        threads.forEach(Thread::interrupt);
    }
}

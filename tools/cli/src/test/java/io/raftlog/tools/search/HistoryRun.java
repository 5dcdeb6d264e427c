package io.raftlog.tools.search;

import io.raftlog.common.FileTree;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.protocol.v1.RecoverResponse;
import io.raftlog.raft.journal.SavedLog;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Runs one history on a cluster of its own. Then it ends all faults, does what the cluster's hints say, and demands every record.
 *
 * <p>Confined to one thread.
 */
final class HistoryRun implements Closeable {
    private static final Duration DISK_FAULT = Duration.ofSeconds(1);
    private static final Duration DELETE_DELAY = Duration.ofSeconds(2);
    /** The time in which a clone or a returned volume meets the other nodes. */
    private static final Duration ENCOUNTER = Duration.ofSeconds(4);
    /** The time for a scrub to find damage, and to begin a repair. */
    private static final Duration MIN_SETTLING = Duration.ofMillis(1_500);

    private static final Duration MAX_SETTLING = Duration.ofSeconds(6);
    /** A cluster without damage does settle, however slow the machine is. */
    private static final Duration MAX_INTACT_SETTLING = Duration.ofSeconds(60);

    private static final Duration HINT_INTERVAL = Duration.ofSeconds(3);
    /** The operator gives a node an empty volume after this many failures, once the faults have ended. */
    private static final int MAX_FAILURES = 4;

    private final Path folder;
    private final History history;
    private final Random random;
    private final Trace trace;
    private final Ledger ledger;
    private final Bucket bucket;
    private final Machines machines;
    private final Clients clients;
    private final Operator operator;
    private final Foundings foundings;
    private final Spare spare;
    private final Backups backups;
    private final Drills drills;
    private final Map<Integer, Map<Path, byte[]>> snapshots = new HashMap<>();
    /** The nodes whose files a step has damaged or replaced. */
    private final Set<Integer> harmed = new HashSet<>();

    /** The nodes that a recovery with an unknown outcome was to give up. */
    private final Set<Integer> perhapsLost = new TreeSet<>();

    /** The survivors of the last recovery that has given up nodes, as long as they have their volumes. */
    private final Set<Integer> survivors = new TreeSet<>();

    /** The nodes that have got empty volumes. */
    private final Set<Integer> wiped = new HashSet<>();

    /** Whether no volume had the metadata at the last look. */
    private boolean metadataLost;

    /** Whether some nodes run without their volumes. */
    private boolean unmounted;

    /** Whether the operator has run a recovery after the faults. */
    private boolean hasRecovered;

    private final Set<Integer> withDiskFaults = new HashSet<>();
    private final Map<Integer, Integer> failures = new HashMap<>();
    private long lastHintNanos;

    private HistoryRun(History history, Path folder) throws IOException {
        NewCluster cluster = NewCluster.of(history.setup(), folder.resolve("new"));
        this.folder = folder;
        this.history = history;
        this.random = new Random(history.seed());
        this.trace = new Trace(history);
        this.ledger = new Ledger(trace::found);
        this.bucket = new Bucket(folder.resolve("bucket"));
        this.machines = new Machines(
                folder.resolve("machines"),
                history.setup(),
                history.seed(),
                bucket.settings(history.has(Step.Drill.class) ? Drills.ORIGINAL_DELETE_DELAY : DELETE_DELAY),
                this::ended);
        for (int nodeId : machines.ids()) {
            machines.volume(nodeId)
                    .write(Objects.requireNonNull(cluster.volumes().get(nodeId)));
        }
        this.clients = new Clients(machines, cluster.partitions(), ledger, new Random(history.seed()));
        this.operator = new Operator(machines, clients, cluster.partitions(), ledger);
        this.foundings = new Foundings(machines, clients, history.setup().origin(), trace);
        this.spare = new Spare(folder.resolve("spare"), ledger);
        this.backups = new Backups(folder.resolve("backups"), machines, clients, spare, trace);
        this.drills = new Drills(folder, bucket, history, cluster.partitions(), ledger, trace);
    }

    /** @param timeout the time in which the cluster must serve all records, at the start and after the faults */
    static Trace run(History history, Path folder, Duration timeout) throws IOException {
        try (var run = new HistoryRun(history, folder)) {
            run.begin(timeout);
            for (Step step : history.steps()) {
                run.trace.note(step.toString());
                run.perform(step);
                run.check();
            }
            run.endFaults(timeout);
            run.backUpAndRestore();
            return run.trace;
        }
    }

    private void begin(Duration timeout) throws IOException {
        start(machines.ids());
        requireService(timeout);
        if (history.has(Step.Backup.class)) {
            // Until a node is ready, the metadata has the client address that it had in the new cluster.
            machines.await(timeout, operator::isSettled);
        }
        if (history.setup().tiered()) {
            operator.enableTiering();
        }
    }

    /** Restores all backups. After the operator's recovery, which no step can follow, it first repeats the last backup and tiered restore. */
    private void backUpAndRestore() throws IOException {
        for (Class<? extends Step> kind : List.of(Step.Backup.class, Step.RestoreTiered.class)) {
            Optional<Step> last =
                    history.steps().reversed().stream().filter(kind::isInstance).findFirst();
            if (last.isPresent() && hasRecovered) {

                trace.note(last.get().toString());
                perform(last.get());
            }
        }
        backups.restoreAll();
    }

    @Override
    public void close() throws IOException {
        try (drills;
                backups;
                spare) {
            machines.close();
        }
        FileTree.delete(folder);
    }

    private void ended(int nodeId, String reason) {
        String text = "node " + nodeId + " " + reason;
        trace.detailOnce(text);
        // Each file reports its failed writeback once, so another restart helps.
        if (!reason.contains(Volume.WRITEBACK_ERROR)) {
            failures.merge(nodeId, 1, Integer::sum);
        }
        if (isIntact(nodeId) && !withDiskFaults.contains(nodeId) && !unmounted) {
            trace.found(Finding.INTACT_NODE_STOPPED, text);
        }
    }

    private boolean isIntact(int nodeId) {
        return !harmed.contains(nodeId) && !ledger.isForked();
    }

    private void perform(Step step) throws IOException {
        switch (step) {
            case Step.Write write -> {
                int acknowledged = 0;
                boolean led = clients.awaitLeader(write.partition());
                while (led
                        && acknowledged < write.batches()
                        && clients.send(write.partition(), write.valueBytes()).getAsBoolean()) {
                    acknowledged++;
                }
                trace.detailUnless(acknowledged == write.batches(), acknowledged + " acknowledged");
            }
            case Step.Transact transact ->
                trace.detailUnless(
                        clients.awaitLeader(transact.partition())
                                && clients.transact(transact.partition(), transact.commit()),
                        "not ended");
            case Step.Trim trim -> {
                String outcome = operator.trimOldest(trim.partition(), trim.records());
                if (!outcome.equals(Operator.DONE)) {
                    trace.missed(step, outcome);
                }
            }
            case Step.Compact _ -> trace.detail(operator.compact());
            case Step.Read _ -> clients.readAll();
            case Step.Pause pause -> machines.pass(Duration.ofMillis(pause.millis()));
            case Step.Stop stop -> stop(stop);
            case Step.StartAll _ -> start(machines.ids());
            case Step.FailDisks fail -> failDisks(fail);
            case Step.DropCaches _ -> {
                for (int nodeId : machines.ids()) {
                    machines.volume(nodeId).dropCache();
                }
            }
            case Step.SetBucket set -> bucket.setAvailable(set.available());
            case Step.SetNetwork network -> machines.network().set(network.flaky(), network.isolated());
            case Step.DamageRecords damage ->
                damage(
                        damage.records().keySet(),
                        damage.moment(),
                        noticingMisses(step, nodeId -> damageRecord(nodeId, damage)));
            case Step.DamageFiles damage -> {
                // A process cannot notice that it writes to a deleted file, and no cache hides a new length.
                boolean resizes = damage.harm() == Step.Harm.DELETE || damage.harm() == Step.Harm.TRUNCATE;
                Step.Moment moment =
                        resizes && damage.moment() != Step.Moment.STOPPED ? Step.Moment.KILLED : damage.moment();
                damage(damage.nodes(), moment, noticingMisses(step, nodeId -> damageFiles(nodeId, damage, moment)));
            }
            case Step.Snapshot snapshot -> {
                for (int nodeId : machines.ids()) {
                    machines.pass(Duration.ofMillis(nodeId == 1 ? 0 : snapshot.gapMillis()));
                    snapshots.put(nodeId, machines.volume(nodeId).read(Volume.View.DURABLE));
                }
            }
            case Step.Restore restore -> restore(restore.nodes());
            case Step.Clone clone -> runClones(clone);
            case Step.Drill drill -> drills.run(drill, machines, snapshots);
            case Step.StartWithoutVolumes start -> startWithoutVolumes(start);
            case Step.Backup backup -> backups.make(backup);
            case Step.RestoreBackups _ -> backups.restoreAll();
            case Step.RestoreTiered _ -> new TieredRestores(machines, bucket, clients, ledger, spare, trace).run(step);
            case Step.Wipe wipe -> damage(wipe.nodes(), Step.Moment.KILLED, this::wipe);
            case Step.Move move -> trace.detail(operator.move(move.partition(), move.nodes()));
            case Step.SetReplicationFactor change ->
                trace.detail(operator.setReplicationFactor(change.partition(), change.factor()));
            case Step.Drain drain -> trace.detail(operator.drain(drain.node()));
            case Step.Recover _ -> recover(true);
        }
    }

    private void start(Collection<Integer> nodes) throws IOException {
        for (int nodeId : nodes) {
            machines.start(nodeId);
        }
    }

    private void stop(Step.Stop stop) throws IOException {
        BooleanSupplier inFlight = clients.send(random.nextInt(History.PARTITIONS));
        LockSupport.parkNanos(random.nextInt(3_000_000));
        for (int nodeId : stop.nodes()) {
            machines.stop(nodeId, stop.ending() == Step.Ending.CLEAN_STOP);
            if (stop.ending() == Step.Ending.POWER_CUT) {
                machines.volume(nodeId).cutPower(random);
            }
        }
        if (stop.restart()) {
            start(stop.nodes());
        }
        trace.detailUnless(inFlight.getAsBoolean(), "the write in flight is not acknowledged");
    }

    private void failDisks(Step.FailDisks fail) throws IOException {
        withDiskFaults.addAll(fail.nodes());
        int hits = hitsOn(fail.nodes());
        for (int nodeId : fail.nodes()) {
            machines.volume(nodeId).set(fail.fault());
        }
        BooleanSupplier inFlight = clients.send(random.nextInt(History.PARTITIONS));
        machines.pass(DISK_FAULT);
        for (int nodeId : fail.nodes()) {
            machines.volume(nodeId).set(Volume.Fault.NONE);
        }
        if (hitsOn(fail.nodes()) == hits) {
            trace.missed(fail, "no write has failed");
        }
        trace.detailUnless(inFlight.getAsBoolean(), "the write in flight is not acknowledged");
    }

    private interface Fault {
        void strike(int nodeId) throws IOException;
    }

    private Fault noticingMisses(Step step, Fault fault) {
        return nodeId -> {
            int hits = hitsOn(Set.of(nodeId));
            fault.strike(nodeId);
            if (hitsOn(Set.of(nodeId)) == hits) {
                trace.missed(step, "no file of node " + nodeId + " has changed");
            }
        };
    }

    private int hitsOn(Set<Integer> nodes) {
        return nodes.stream().map(machines::volume).mapToInt(Volume::hits).sum();
    }

    private void damage(Set<Integer> nodes, Step.Moment moment, Fault fault) throws IOException {
        boolean stops = moment == Step.Moment.STOPPED || moment == Step.Moment.KILLED;
        for (int nodeId : stops ? nodes : Set.<Integer>of()) {
            machines.stop(nodeId, moment == Step.Moment.STOPPED);
        }
        destroy(nodes, fault);
        if (stops) {
            start(nodes);
        }
    }

    /** Strikes the nodes while no disk changes, so that each lost copy is due either to the fault or to raftlog. */
    private void destroy(Set<Integer> nodes, Fault fault) throws IOException {
        harmed.addAll(nodes);
        synchronized (machines.diskLock()) {
            Copies before = checkCopies();
            for (int nodeId : nodes) {
                fault.strike(nodeId);
            }
            Copies after = copies();
            metadataLost = after.withMetadata().isEmpty();
            if (after.withMetadata().stream()
                    .allMatch(nodeId -> nodeId > history.setup().founders())) {
                ledger.mayBeFoundedAgain();
            }
            List<Ledger.Entry> destroyed = ledger.destroyed(before, after);
            trace.detailUnless(destroyed.isEmpty(), "destroys the last copy of " + Ledger.abbreviate(destroyed));
        }
    }

    private void damageRecord(int nodeId, Step.DamageRecords damage) throws IOException {
        String directory = "partitions/" + clients.directoryOf(damage.partition());
        List<Map.Entry<Path, BatchScanner.Batch>> batches = new ArrayList<>();
        machines.volume(nodeId).read(Volume.View.WRITTEN_BACK).forEach((file, content) -> {
            if (file.startsWith(directory) && Step.FileKind.SEGMENT.includes(file)) {
                BatchScanner.scan(content).forEach(batch -> batches.add(Map.entry(file, batch)));
            }
        });
        if (!batches.isEmpty()) {
            var picked = batches.get(Objects.requireNonNull(damage.records().get(nodeId)) % batches.size());
            int at = random.nextInt(picked.getValue().bytes());
            machines.volume(nodeId)
                    .damage(
                            picked.getKey(),
                            damage.moment() == Step.Moment.BEHIND_CACHE,
                            content -> flip(content, picked.getValue().position() + at));
            trace.detail("node " + nodeId + ": byte " + at + " of the batch that ends before offset "
                    + picked.getValue().nextOffset());
        }
    }

    private byte[] flip(byte[] content, int position) {
        content[position] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        return content;
    }

    private void damageFiles(int nodeId, Step.DamageFiles damage, Step.Moment moment) throws IOException {
        Volume volume = machines.volume(nodeId);
        NavigableMap<Path, byte[]> files = volume.read(Volume.View.WRITTEN_BACK);
        files.entrySet()
                .removeIf(file -> !damage.kind().includes(file.getKey())
                        || (file.getValue().length == 0 && damage.harm() != Step.Harm.DELETE));
        if (files.isEmpty()) {
            return;
        }
        List<Path> all = List.copyOf(files.keySet());
        for (Path file : damage.all() ? all : List.of(all.get(random.nextInt(all.size())))) {
            byte[] content = Objects.requireNonNull(files.get(file));
            int size = content.length;
            // Damage to a journal's preallocated zeros would test nothing.
            while (Step.FileKind.JOURNAL.includes(file) && size > 0 && content[size - 1] == 0) {
                size--;
            }
            damageFile(nodeId, file, size, damage.harm(), moment);
        }
    }

    private void damageFile(int nodeId, Path file, int size, Step.Harm harm, Step.Moment moment) throws IOException {
        Volume volume = machines.volume(nodeId);
        int at = random.nextInt(Math.max(1, size));
        trace.detail("node " + nodeId + ": " + file + ", at byte " + at + " of " + size);
        boolean cached = moment == Step.Moment.BEHIND_CACHE;
        try {
            switch (harm) {
                case FLIP_BIT -> volume.damage(file, cached, content -> flip(content, at));
                case ZERO_PAGE ->
                    volume.damage(file, cached, content -> {
                        int from = at - at % Volume.PAGE_BYTES;
                        Arrays.fill(content, from, Math.min(size, from + Volume.PAGE_BYTES), (byte) 0);
                        return content;
                    });
                case TRUNCATE -> volume.damage(file, false, content -> Arrays.copyOf(content, at));
                case DELETE -> volume.lose(file);
            }
        } catch (NoSuchFileException e) {
            trace.detail("the node has just removed that file");
        }
    }

    private void wipe(int nodeId) throws IOException {
        machines.replaceVolume(nodeId, Map.of());
        wiped.add(nodeId);
        clients.avoided().remove(nodeId);
        forgetRecovery(nodeId);
    }

    private void startWithoutVolumes(Step.StartWithoutVolumes step) throws IOException {
        for (int nodeId : machines.ids()) {
            machines.stop(nodeId, true);
        }
        Set<Integer> withMetadata = checkCopies().withMetadata();
        Map<Integer, Volume> volumes = new HashMap<>();
        for (int nodeId : machines.ids()) {
            volumes.put(nodeId, machines.volume(nodeId));
            machines.replaceVolume(nodeId, Map.of());
        }
        unmounted = true;
        ledger.mayBeFoundedAgain();
        start(machines.ids());
        if (!foundings.mayBeRepeated()) {
            machines.pass(ENCOUNTER);
            foundings.check();
        } else if (!machines.await(Foundings.MEETING_TIMEOUT, foundings::writeToStrangers)) {
            trace.missed(step, "the empty nodes have founded no cluster");
        }
        Set<Integer> watched = new TreeSet<>();
        for (int nodeId : step.order()) {
            trace.detail("the volume of node " + nodeId + " returns");
            machines.stop(nodeId, true);
            machines.mount(nodeId, Objects.requireNonNull(volumes.remove(nodeId)));
            machines.start(nodeId);
            if (withMetadata.contains(nodeId) && !harmed.contains(nodeId)) {
                watched.add(nodeId);
            }
            if (!volumes.isEmpty()) {
                machines.pass(ENCOUNTER);
                foundings.check();
                Set<Integer> left = copies().withMetadata();
                // A voter that is being drained gives up its metadata, once another node has taken its place.
                if (!left.containsAll(watched) && !history.has(Step.Drain.class)) {
                    trace.found(
                            Finding.METADATA_REMOVED,
                            "of the volumes " + watched + ", only " + left + " still have it");
                }
            }
        }
        machines.pass(Duration.ZERO);
        unmounted = false;
    }

    private void restore(Set<Integer> nodes) throws IOException {
        for (int nodeId : nodes) {
            machines.stop(nodeId, false);
        }
        destroy(nodes, nodeId -> machines.replaceVolume(nodeId, Objects.requireNonNull(snapshots.get(nodeId))));
        nodes.forEach(this::forgetRecovery);
        mayHaveForgotten();
        start(nodes);
    }

    /** Once no survivor of a recovery has its volume, the nodes that it has given up may be the cluster again. */
    private void forgetRecovery(int nodeId) {
        if (survivors.remove(nodeId) && survivors.isEmpty()) {
            perhapsLost.addAll(clients.avoided());
        }
    }

    /** No node can tell that a copy is older by less than two seconds, so two such replicas may outvote a third. */
    private void mayHaveForgotten() throws IOException {
        ledger.mayForget(copies(), holders -> holders.size() > history.setup().voters() / 2);
        ledger.mayTruncateLastBatches();
    }

    private void runClones(Step.Clone step) throws IOException {
        if (!machines.running().keySet().containsAll(machines.ids())
                || !machines.network().isSound()
                || !machines.await(harmed.isEmpty() ? MAX_INTACT_SETTLING : MAX_SETTLING, operator::isSettled)) {
            trace.missed(step, "while the original is away, a clone is its legitimate successor");
            return;
        }
        List<NodeProcess> clones = new ArrayList<>();
        for (int nodeId : step.nodes()) {
            clones.add(machines.startClone(nodeId, machines.volume(nodeId).read(Volume.View.DURABLE)));
        }
        machines.pass(ENCOUNTER);
        for (NodeProcess clone : clones) {
            clone.failure().ifPresent(reason -> trace.detail("a clone " + reason));
            clone.kill();
        }
    }

    /** @param byMistake whether the nodes that do not run will return */
    private void recover(boolean byMistake) throws IOException {
        Optional<RecoverResponse> response = operator.planRecovery();
        if (response.isEmpty() || response.get().hasError()) {
            trace.detailOnce("cluster recover: "
                    + response.map(refused -> refused.getError().getMessage()).orElse("no response"));
            return;
        }
        RecoverResponse plan = response.get();
        if (byMistake) {
            ledger.mayForget(copies(), holders -> !Collections.disjoint(holders, plan.getSurvivorsList()));
        } else if (machines.running().size() < machines.ids().size()) {
            return;
        } else {
            var copies = copies();
            ledger.mayAbortUnmarked(copies);
            plan.getPartitionsList().stream()
                    .filter(kept -> plan.getAbandonedList().stream()
                            .anyMatch(replica -> replica.getPartition().startsWith(kept.getTopic() + "/")))
                    .forEach(kept -> ledger.mayAbandonFork(copies, kept.getTopic(), kept.getNodeId()));
        }
        ledger.recovered();
        hasRecovered |= !byMistake;
        harmed.addAll(plan.getLostNodesList());
        foundings.giveUp(plan.getLostNodesList());
        if (byMistake) {
            clients.avoided().addAll(plan.getLostNodesList());
            survivors.clear();
            survivors.addAll(plan.getSurvivorsList());
        }
        String outcome = operator.recover(plan);
        if (outcome.startsWith(Operator.DONE)) {
            perhapsLost.removeAll(plan.getLostNodesList());
            // Nodes that an earlier recovery has given up are the cluster again if all its survivors were wiped.
            clients.avoided().removeAll(plan.getSurvivorsList());
        } else {
            perhapsLost.addAll(plan.getLostNodesList());
        }
        trace.detail("cluster recover: " + outcome);
    }

    private void check() throws IOException {
        machines.pass(Duration.ZERO);
        checkCopies();
        checkRaftLogs();
        if (!wiped.isEmpty()) {
            foundings.check();
        }
        clients.statuses().forEach((nodeId, status) -> {
            if (isIntact(nodeId) && status.getQuarantinedCount() > 0) {
                trace.found(
                        Finding.INTACT_REPLICA_QUARANTINED,
                        "node " + nodeId + ": " + status.getQuarantined(0).getReason());
            }
        });
    }

    private void checkRaftLogs() throws IOException {
        var disk = new LocalDisk();
        for (int nodeId : machines.ids()) {
            synchronized (machines.diskLock()) {
                File[] groups =
                        machines.volume(nodeId).root().resolve("raft").toFile().listFiles(File::isDirectory);
                for (File group : groups == null ? new File[0] : groups) {
                    try {
                        SavedLog.read(disk, group.toPath())
                                .ifPresent(log -> ledger.saved(nodeId, group.getName(), log));
                    } catch (CorruptLogException | NoSuchFileException damagedOrRemoved) {
                        // It has no entries to compare.
                    }
                }
            }
        }
    }

    private Copies copies() throws IOException {
        return new Copies(machines, bucket);
    }

    private Copies checkCopies() throws IOException {
        var copies = copies();
        if (!ledger.withoutCopy(copies).isEmpty() || (copies.withMetadata().isEmpty() && !metadataLost)) {
            // A directory that is moved without the Disk can escape one scan.
            copies = copies();
            List<Ledger.Entry> lost = ledger.withoutCopy(copies);
            if (!lost.isEmpty()) {
                trace.found(Finding.LAST_COPY_REMOVED, Ledger.abbreviate(lost));
                ledger.writeOff(lost);
            }
            if (copies.withMetadata().isEmpty() && !metadataLost) {
                trace.found(Finding.METADATA_REMOVED, "no volume has it");
            }
        }
        // A node that runs writes its metadata again, after a fault has destroyed the last snapshot.
        metadataLost = copies.withMetadata().isEmpty();
        return copies;
    }

    private void endFaults(Duration timeout) throws IOException {
        trace.note("the faults end");
        machines.network().set(false, Set.of());
        bucket.setAvailable(true);
        failures.clear();
        start(machines.ids());
        clients.readAll();
        if (requireService(metadataLost ? MAX_SETTLING : timeout)) {
            machines.pass(harmed.isEmpty() ? Duration.ZERO : MIN_SETTLING);
            machines.await(
                    Foundings.MEETING_TIMEOUT,
                    () -> wiped.stream().allMatch(foundings::hasDecided)
                            || !foundings.unwanted().isEmpty());
            machines.await(MAX_SETTLING, () -> {
                followHints();
                return operator.isSettled();
            });
            clients.readAll();
            requireService(timeout);
        }
        check();
        if (history.setup().tiered()) {
            trace.note(ledger.onlyInBucket(copies()) + " records are in the bucket and in no replica");
        }
    }

    /** Waits until each partition has accepted a batch, and its leader serves all records. Returns whether they do. */
    private boolean requireService(Duration timeout) throws IOException {
        lastHintNanos = System.nanoTime();
        Map<Integer, List<Ledger.Entry>> unread = new TreeMap<>();
        IntStream.range(0, History.PARTITIONS).forEach(partition -> unread.put(partition, List.of()));
        boolean served = machines.await(timeout, () -> {
            followHints();
            for (int partition : List.copyOf(unread.keySet())) {
                Optional<Integer> leader = clients.leader(partition);
                unread.put(
                        partition,
                        ledger.missing(
                                partition,
                                leader.map(nodeId -> clients.read(nodeId, partition))
                                        .orElse(Map.of())));
                // A write comes last, because it may supersede the missing records.
                if (leader.isPresent()
                        && unread.get(partition).isEmpty()
                        && clients.send(partition).getAsBoolean()) {
                    unread.remove(partition);
                }
            }
            return unread.isEmpty();
        });
        if (!served && metadataLost) {
            trace.note("no volume has the metadata, so only a backup helps");
        } else if (!served) {
            operator.problems().forEach(trace::detail);
            unread.keySet().forEach(partition -> operator.describe(partition).forEach(trace::detail));
            Copies copies = checkCopies();
            unread.forEach((partition, missing) -> {
                List<Ledger.Entry> owed = ledger.owed();
                owed.retainAll(missing);
                if (owed.isEmpty()) {
                    trace.found(Finding.UNWRITABLE, History.topicOf(partition));
                } else {
                    trace.found(
                            Finding.UNREADABLE,
                            Ledger.abbreviate(owed) + "; the first is in "
                                    + copies.of(owed.get(0)).stream()
                                            .map(String::valueOf)
                                            .distinct()
                                            .sorted()
                                            .toList());
                }
            });
        }
        return served;
    }

    private void giveEmptyVolumes(Set<Integer> nodes) throws IOException {
        trace.note("the operator gives the nodes " + nodes + " empty volumes");
        failures.keySet().removeAll(nodes);
        // An operator who has declared a node lost has given up what only it has.
        boolean lostBefore = metadataLost || clients.avoided().containsAll(nodes);
        List<Ledger.Entry> owed = ledger.owed();
        damage(nodes, Step.Moment.KILLED, this::wipe);
        owed.removeAll(ledger.owed());
        if (!lostBefore && (!owed.isEmpty() || metadataLost)) {
            trace.found(
                    Finding.UNREADABLE,
                    (metadataLost ? "the metadata" : Ledger.abbreviate(owed))
                            + ", which only nodes had that cannot be used");
        }
    }

    private void followHints() throws IOException {
        for (int nodeId : machines.ids()) {
            if (failures.getOrDefault(nodeId, 0) >= MAX_FAILURES) {
                giveEmptyVolumes(Set.of(nodeId));
            }
        }
        if (System.nanoTime() - lastHintNanos >= HINT_INTERVAL.toNanos()) {
            check();
            clients.trustLeadersAmong(perhapsLost);
            operator.skipLostRecords().forEach(trace::detailOnce);
            operator.trimLostObjects().forEach(trace::detailOnce);
            Set<Integer> unwanted = metadataLost ? Set.of() : foundings.unwanted();
            if (!unwanted.isEmpty()) {
                giveEmptyVolumes(unwanted);
            }
            if (operator.problems().stream().anyMatch(problem -> problem.contains("raftlog cluster recover"))) {
                recover(false);
            }
            lastHintNanos = System.nanoTime();
        }
    }
}

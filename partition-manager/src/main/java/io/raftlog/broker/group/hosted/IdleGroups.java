package io.raftlog.broker.group.hosted;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.group.hosted.GroupShares.Amounts;
import io.raftlog.protocol.Names;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.streams.StreamsGroup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes groups without members give way once half of a limit is used. They are {@linkplain PackedGroup packed} first,
 * which loses nothing. If that is not enough, expired groups are evicted: those that Kafka would have deleted by now.
 * The old rebalances in the history of any group give way before both.
 *
 * <p>Confined to the coordinator's thread.
 */
final class IdleGroups {
    private static final Logger LOG = LoggerFactory.getLogger(IdleGroups.class);

    static final long PASS_INTERVAL_MS = 10_000;

    /** A pass visits every group. So it frees this part of a limit in advance, and such growth starts one early. */
    private static final int STEP_DIVISOR = 32;

    /** Expired groups may always keep this part of a limit, so that a flood does not evict the few of other users. */
    private static final int EXPIRED_DIVISOR = 16;

    /** A group that was unpacked must rest this long, or one that commits without members would be packed each time. */
    private static final long REPACK_DELAY_MS = 60_000;

    /** Packing and unpacking are atomic writes. The rest of a write is for the packed notes and the records' headers. */
    private static final int MAX_RECORD_BYTES = GroupCapacity.MAX_WRITE_BYTES / 4;

    /** The expired groups of one owner, least recently used first. */
    private static final class Expired {
        private final Deque<String> groupIds = new ArrayDeque<>();
        private long held;
    }

    private final GroupCoordinatorShard library;
    private final LibraryGroups groups;
    private final GroupIndex index;
    private final GroupOwners owners;
    private final GroupShares shares;
    private final GroupSettings settings;
    private final GroupTimer timer;
    private final Time time;
    private final Supplier<Set<String>> inTransactions;

    /** When a group was unpacked, or proved too large to pack. */
    private final Map<String, Long> sparedAtMs = new HashMap<>();

    private Amounts usedAtLastPass = new Amounts(0, 0, 0);
    private boolean refused;

    /** @param inTransactions the groups that have offsets in open transactions */
    IdleGroups(
            GroupCoordinatorShard library,
            GroupIndex index,
            GroupOwners owners,
            GroupShares shares,
            GroupSettings settings,
            GroupTimer timer,
            Time time,
            Supplier<Set<String>> inTransactions) {
        this.library = library;
        this.groups = new LibraryGroups(library);
        this.index = index;
        this.owners = owners;
        this.shares = shares;
        this.settings = settings;
        this.timer = timer;
        this.time = time;
        this.inTransactions = inTransactions;
    }

    void schedulePasses() {
        timer.schedule("idle-groups", PASS_INTERVAL_MS, TimeUnit.MILLISECONDS, true, () -> {
            schedulePasses();
            return pass();
        });
    }

    /** Starts a pass early during a burst. */
    void onRequest() {
        Amounts used = shares.used();
        GroupLimits limits = settings.limits();
        if (used.groups() - usedAtLastPass.groups() > limits.groups() / STEP_DIVISOR
                || used.offsets() - usedAtLastPass.offsets() > limits.offsets() / STEP_DIVISOR
                || used.bytes() - usedAtLastPass.bytes() > limits.bytes() / STEP_DIVISOR) {
            passSoon();
        }
    }

    /** Makes the next pass free all that it can, because a large request may need more than is usually kept free. */
    void onRefusal() {
        refused = true;
    }

    void onUnpacked(String groupId) {
        sparedAtMs.put(groupId, time.milliseconds());
    }

    private void passSoon() {
        timer.scheduleIfAbsent("idle-groups-soon", 0, TimeUnit.MILLISECONDS, true, this::pass);
    }

    private CoordinatorResult<Void, CoordinatorRecord> pass() {
        GroupLimits limits = settings.limits();
        usedAtLastPass = shares.used();
        long restedSinceMs = time.milliseconds() - REPACK_DELAY_MS;
        sparedAtMs
                .entrySet()
                .removeIf(group -> Math.max(group.getValue(), lastUsedMs(group.getKey())) <= restedSinceMs);
        if (excess(Amounts::bytes, limits.bytes()) > 0) {
            List<CoordinatorRecord> history = RebalanceHistory.trim(index);
            if (!history.isEmpty()) {
                passSoon();
                return new CoordinatorResult<>(history, false);
            }
        }
        if (excess(Amounts::offsets, limits.offsets()) > 0 || excess(Amounts::bytes, limits.bytes()) > 0) {
            List<CoordinatorRecord> records = pack();
            if (!records.isEmpty()) {
                passSoon();
                return new CoordinatorResult<>(records);
            }
        }
        Set<String> victims = new LinkedHashSet<>(victims(Amounts::groups, limits.groups()));
        victims.addAll(victims(Amounts::offsets, limits.offsets()));
        victims.addAll(victims(Amounts::bytes, limits.bytes()));
        refused = false;
        victims.forEach(groupId -> LOG.info(
                "evicting group \"{}\" and its offsets, unused since {}, which is beyond offsets.retention.minutes",
                Names.printable(groupId),
                Instant.ofEpochMilli(lastUsedMs(groupId))));
        // The write is not atomic, because the records may not fit into one Raft entry.
        return new CoordinatorResult<>(
                victims.isEmpty() ? List.of() : delete(victims).records(), false);
    }

    private long excess(ToLongFunction<Amounts> resource, long limit) {
        long excess = resource.applyAsLong(shares.used()) - (refused ? 0 : limit / 2);
        return excess > 0 ? excess + limit / STEP_DIVISOR : 0;
    }

    /** Packs as many groups as fit into one write, the least recently used first. */
    private List<CoordinatorRecord> pack() {
        List<Group> candidates = idle().filter(
                        group -> !(group instanceof StreamsGroup) && !sparedAtMs.containsKey(group.groupId()))
                .sorted(Comparator.comparingLong(group -> index.lastUsedMs(group.groupId())))
                .toList();
        List<CoordinatorRecord> records = new ArrayList<>();
        long room = MAX_RECORD_BYTES;
        for (Group group : candidates) {
            var packed = PackedGroup.of(group, owners.of(group.groupId()), library, index);
            long bytes = packed.allRecords().stream()
                    .mapToLong(RecordCosts::serializedBytes)
                    .sum();
            if (bytes > MAX_RECORD_BYTES) {
                sparedAtMs.put(group.groupId(), time.milliseconds());
            } else if (bytes > room) {
                break;
            } else {
                room -= bytes;
                records.addAll(delete(List.of(group.groupId())).records());
                records.add(packed.record());
            }
        }
        return records;
    }

    /** The unpacked groups that have only offsets. The Kafka library itself deletes empty groups that have none. */
    private Stream<Group> idle() {
        Set<String> transactional = inTransactions.get();
        return groups.ids().stream()
                .filter(groupId -> index.offsetCount(groupId) > 0 && !transactional.contains(groupId))
                .flatMap(groupId -> Stream.ofNullable(groups.find(groupId)))
                .filter(Group::isEmpty)
                .filter(group -> !(group instanceof ClassicGroup classic && classic.numPendingJoinMembers() > 0));
    }

    /** Chooses the groups to evict for one limit. Each is the oldest of the owner whose expired groups hold most. */
    private List<String> victims(ToLongFunction<Amounts> resource, long limit) {
        long excess = excess(resource, limit);
        if (excess == 0) {
            return List.of();
        }
        Map<String, Long> sizes = new HashMap<>();
        shares.forEachGroup((groupId, held) -> sizes.put(groupId, resource.applyAsLong(held)));
        Map<String, Expired> byOwner = new HashMap<>();
        long total = 0;
        for (String groupId : expired()) {
            Expired owner = byOwner.computeIfAbsent(owners.of(groupId), first -> new Expired());
            long size = sizes.getOrDefault(groupId, 0L);
            owner.groupIds.add(groupId);
            owner.held += size;
            total += size;
        }
        var largest = new PriorityQueue<Expired>(Comparator.comparingLong(owner -> -owner.held));
        largest.addAll(byOwner.values());
        List<String> victims = new ArrayList<>();
        for (long left = Math.min(excess, total - limit / EXPIRED_DIVISOR); left > 0; ) {
            Expired owner = largest.remove();
            String groupId = owner.groupIds.remove();
            long size = sizes.getOrDefault(groupId, 0L);
            victims.add(groupId);
            left -= size;
            owner.held -= size;
            largest.add(owner);
        }
        return List.copyOf(victims);
    }

    private List<String> expired() {
        long cutoffMs = time.milliseconds() - settings.offsetsRetention().toMillis();
        return Stream.concat(
                        idle().map(Group::groupId),
                        index.packedGroups(Long.MAX_VALUE).stream().map(PackedGroup::groupId))
                .filter(groupId -> lastUsedMs(groupId) <= cutoffMs)
                .sorted(Comparator.comparingLong(this::lastUsedMs))
                .toList();
    }

    private long lastUsedMs(String groupId) {
        return index.packed(groupId).map(PackedGroup::lastUsedMs).orElseGet(() -> index.lastUsedMs(groupId));
    }

    /** Deletes distinct groups, unless they have members. A packed one needs no room to be unpacked first. */
    CoordinatorResult<DeletableGroupResultCollection, CoordinatorRecord> delete(Collection<String> groupIds) {
        var result = library.deleteGroups(
                SdkRequestContext.of(ApiKeys.DELETE_GROUPS),
                groupIds.stream()
                        .filter(groupId -> index.packed(groupId).isEmpty())
                        .toList());
        List<CoordinatorRecord> records = new ArrayList<>(result.records());
        groupIds.stream().flatMap(groupId -> index.packed(groupId).stream()).forEach(group -> {
            records.add(group.tombstone());
            result.response().add(new DeletableGroupResult().setGroupId(group.groupId()));
        });
        return CoordinatorResults.withRecords(result, records);
    }
}

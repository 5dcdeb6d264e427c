package io.raftlog.client.fake;

import io.raftlog.client.internal.group.CoordinatorClient;
import io.raftlog.client.internal.group.MemberHeartbeat;
import io.raftlog.client.internal.group.MemberHeartbeatResponse;
import io.raftlog.client.internal.group.MemberIdentity;
import io.raftlog.client.internal.group.MemberProfile;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A minimal coordinator of one group, which computes a target assignment for each member. A partition is reassigned
 * only after its previous owner has released it. Only the owner may commit its offset.
 */
public final class ModelCoordinator implements CoordinatorClient {
    /** The producer id that all transactions share. Each transaction has its own epoch. */
    private static final long PRODUCER = 7;

    private static final class Member {
        final MemberProfile profile;
        final Set<PartitionId> assigned = new HashSet<>();
        Progress progress = new Progress(Duration.ZERO, List.of());
        Set<PartitionId> lastAssignment = Set.of();
        int epoch;
        int previousEpoch;

        Member(MemberProfile profile) {
            this.profile = profile;
        }
    }

    private final Supplier<Map<PartitionId, String>> partitions;
    private final Map<UUID, Member> members = new LinkedHashMap<>();
    private final Map<PartitionId, Long> offsets = new HashMap<>();
    private final Map<PartitionId, List<Long>> commits = new HashMap<>();
    private final Set<PartitionId> initialPartitions = new HashSet<>();
    private Map<PartitionId, UUID> target = new HashMap<>();
    private int groupEpoch;
    private Duration interval = Duration.ofMillis(20);
    private final Map<UUID, CompletableFuture<Boolean>> longPolls = new HashMap<>();
    private boolean silent;
    private final Map<UUID, ProducerIdentity> open = new HashMap<>();
    private short producerEpoch;
    private BiConsumer<ProducerIdentity, Boolean> endTransaction = (producer, committed) -> {};
    private Predicate<PartitionId> exists = partition -> true;

    /**
     * Creates a coordinator whose members all subscribe to all partitions.
     *
     * @param partitions supplies the existing partitions, with their topic names
     */
    public ModelCoordinator(Supplier<Map<PartitionId, String>> partitions) {
        this.partitions = partitions;
    }

    @Override
    public CompletableFuture<MemberHeartbeatResponse> heartbeat(
            MemberProfile member, MemberHeartbeat heartbeat, Progress progress) {
        try {
            MemberHeartbeatResponse response = handleHeartbeat(member, heartbeat);
            synchronized (this) {
                members.values().stream()
                        .filter(known -> known.profile.equals(member))
                        .forEach(known -> known.progress = progress);
            }
            return CompletableFuture.completedFuture(response);
        } catch (CallFailedException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public synchronized CompletableFuture<Boolean> awaitAssignmentChange(MemberProfile member, Duration maxWait) {
        Member known = members.get(member.memberId());
        // A partition may have been released between the member's last heartbeat and this call.
        if (known == null
                || known.epoch != groupEpoch
                || targetOf(member.memberId()).stream().anyMatch(this::isUnassigned)) {
            return CompletableFuture.completedFuture(true);
        }
        return longPolls.computeIfAbsent(member.memberId(), first -> new CompletableFuture<>());
    }

    private boolean isUnassigned(PartitionId partition) {
        return members.values().stream().noneMatch(member -> member.assigned.contains(partition));
    }

    private void notifyMembers() {
        List<CompletableFuture<Boolean>> all = List.copyOf(longPolls.values());
        longPolls.clear();
        all.forEach(each -> each.complete(true));
    }

    /** Sets the heartbeat interval for all later responses. */
    public synchronized void setHeartbeatInterval(Duration time) {
        interval = time;
    }

    /** Handles a heartbeat synchronously. */
    public synchronized MemberHeartbeatResponse handleHeartbeat(MemberProfile profile, MemberHeartbeat heartbeat) {
        failWhenSilent();
        UUID id = profile.memberId();
        if (heartbeat.isLeave()) {
            require(members.containsKey(id), ErrorCode.UNKNOWN_MEMBER, "no member " + id);
            members.remove(id);
            rebalance();
            return new MemberHeartbeatResponse(heartbeat.epoch(), interval, Optional.empty());
        }
        if (heartbeat.epoch() == MemberHeartbeat.JOIN) {
            refuseSecondInstance(profile);
            members.put(id, new Member(profile));
            if (initialPartitions.isEmpty()) {
                initialPartitions.addAll(partitions.get().keySet());
            }
            rebalance();
        }
        Member member = member(id);
        require(
                heartbeat.epoch() == MemberHeartbeat.JOIN
                        || heartbeat.epoch() == member.epoch
                        || heartbeat.epoch() == member.previousEpoch,
                ErrorCode.STALE_MEMBER_EPOCH,
                "epoch " + heartbeat.epoch() + " of member " + id + " is not " + member.epoch);
        if (!target.keySet().equals(partitions.get().keySet())) {
            rebalance();
        }
        if (heartbeat.extent() != MemberHeartbeat.Extent.ALIVE) {
            if (member.assigned.removeIf(
                    each -> !id.equals(target.get(each)) && !heartbeat.held().contains(each))) {
                notifyMembers();
            }
        }
        for (PartitionId each : targetOf(id)) {
            if (isUnassigned(each)) {
                member.assigned.add(each);
            }
        }
        if (member.epoch != groupEpoch) {
            member.previousEpoch = member.epoch;
            member.epoch = groupEpoch;
        }
        Map<PartitionId, String> assignment = new HashMap<>(partitions.get());
        assignment.keySet().retainAll(member.assigned);
        assignment.keySet().retainAll(targetOf(id));
        boolean same = assignment.keySet().equals(member.lastAssignment);
        member.lastAssignment = Set.copyOf(assignment.keySet());
        return new MemberHeartbeatResponse(
                groupEpoch,
                interval,
                same && heartbeat.extent() != MemberHeartbeat.Extent.ALL ? Optional.empty() : Optional.of(assignment));
    }

    private void refuseSecondInstance(MemberProfile profile) {
        members.values().stream()
                .filter(other -> profile.isStatic()
                        && other.profile.instanceId().equals(profile.instanceId())
                        && !other.profile.memberId().equals(profile.memberId()))
                .findFirst()
                .ifPresent(other -> require(
                        false,
                        ErrorCode.INSTANCE_ID_IN_USE,
                        "\"" + profile.instanceId() + "\" is member " + other.profile.memberId()));
    }

    /**
     * Computes a sticky assignment: each member keeps its partitions up to an even share, and the rest are
     * redistributed.
     */
    private void rebalance() {
        groupEpoch++;
        Map<PartitionId, UUID> next = new HashMap<>();
        List<UUID> ids = new ArrayList<>(members.keySet());
        if (!ids.isEmpty()) {
            List<PartitionId> all = new ArrayList<>(partitions.get().keySet());
            all.sort(Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition));
            Map<UUID, Integer> room = new HashMap<>();
            for (int i = 0; i < ids.size(); i++) {
                room.put(ids.get(i), all.size() / ids.size() + (i < all.size() % ids.size() ? 1 : 0));
            }
            for (PartitionId each : all) {
                UUID owner = target.get(each);
                if (owner != null && room.getOrDefault(owner, 0) > 0) {
                    next.put(each, owner);
                    room.merge(owner, -1, Integer::sum);
                }
            }
            for (PartitionId each : all) {
                if (!next.containsKey(each)) {
                    UUID owner = ids.stream()
                            .filter(id -> room.getOrDefault(id, 0) > 0)
                            .findFirst()
                            .orElseThrow();
                    next.put(each, owner);
                    room.merge(owner, -1, Integer::sum);
                }
            }
        }
        target = next;
        notifyMembers();
    }

    /** Returns the target assignment of the member. */
    public synchronized Set<PartitionId> targetOf(UUID member) {
        Set<PartitionId> partitionsOfMember = new HashSet<>();
        target.forEach((partition, owner) -> {
            if (owner.equals(member)) {
                partitionsOfMember.add(partition);
            }
        });
        return partitionsOfMember;
    }

    @Override
    public synchronized CompletableFuture<Map<PartitionId, Failure>> commit(
            MemberIdentity identity, Map<PartitionId, Long> requested, boolean rewind) {
        try {
            failWhenSilent();
            Member member = validate(identity);
            Map<PartitionId, Failure> refused = new HashMap<>();
            requested.forEach((partition, offset) -> {
                long before = offsets.getOrDefault(partition, 0L);
                if (!member.assigned.contains(partition)) {
                    refused.put(partition, Failure.of(ErrorCode.PARTITION_NOT_OWNED, partition + " is another's"));
                } else if (offset < before && !rewind) {
                    refused.put(partition, Failure.of(ErrorCode.OFFSET_WOULD_GO_BACK, offset + " is before " + before));
                } else {
                    offsets.put(partition, offset);
                    commits.computeIfAbsent(partition, first -> new ArrayList<>())
                            .add(offset);
                }
            });
            return CompletableFuture.completedFuture(refused);
        } catch (CallFailedException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public synchronized CompletableFuture<Map<PartitionId, CommittedOffset>> committed(
            MemberIdentity identity, Collection<PartitionId> requested) {
        try {
            failWhenSilent();
            validate(identity);
            Map<PartitionId, CommittedOffset> found = new HashMap<>();
            requested.forEach(each -> found.put(
                    each,
                    new CommittedOffset(Optional.ofNullable(offsets.get(each)), !initialPartitions.contains(each))));
            return CompletableFuture.completedFuture(found);
        } catch (CallFailedException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Sets the callback that commits or aborts a transaction in its partitions. */
    public synchronized void endTransactionsWith(BiConsumer<ProducerIdentity, Boolean> end) {
        endTransaction = end;
    }

    /** Sets which partitions exist. Transactions that write to any other partition are refused. */
    public synchronized void existing(Predicate<PartitionId> partition) {
        exists = partition;
    }

    @Override
    public synchronized CompletableFuture<ProducerIdentity> begin(
            MemberIdentity identity, Collection<PartitionId> writtenTo, Duration timeout) {
        try {
            failWhenSilent();
            ProducerIdentity before = open.remove(identity.memberId());
            if (before != null) {
                endTransaction.accept(before, false);
            }
            for (PartitionId partition : writtenTo) {
                require(exists.test(partition), ErrorCode.UNKNOWN_PARTITION, "partition " + partition + " was deleted");
            }
            ProducerIdentity begun = new ProducerIdentity(
                    PRODUCER, ++producerEpoch, identity.memberId().toString());
            if (!writtenTo.isEmpty()) {
                open.put(identity.memberId(), begun);
            }
            return CompletableFuture.completedFuture(begun);
        } catch (CallFailedException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public synchronized CompletableFuture<Void> commit(
            MemberIdentity identity, Map<PartitionId, Long> requested, ProducerIdentity transaction) {
        try {
            failWhenSilent();
            require(
                    transaction.equals(open.get(identity.memberId())),
                    ErrorCode.INVALID_TRANSACTION_STATE,
                    transaction + " is not open");
            Member member = validate(identity);
            require(
                    member.assigned.containsAll(requested.keySet()),
                    ErrorCode.PARTITION_NOT_OWNED,
                    "not all of " + requested.keySet() + " are its own");
            commit(identity, requested, false);
            open.remove(identity.memberId());
            endTransaction.accept(transaction, true);
            return CompletableFuture.completedFuture(null);
        } catch (CallFailedException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public synchronized CompletableFuture<Void> abort(ProducerIdentity transaction) {
        if (open.values().remove(transaction)) {
            endTransaction.accept(transaction, false);
        }
        return CompletableFuture.completedFuture(null);
    }

    /** Aborts the transactions that former members left open, as their timeout would. */
    public synchronized void expireAbandonedTransactions() {
        Map.copyOf(open).forEach((member, transaction) -> {
            if (!members.containsKey(member)) {
                abort(transaction);
            }
        });
    }

    private Member validate(MemberIdentity identity) {
        Member member = member(identity.memberId());
        require(
                identity.epoch() == member.epoch || identity.epoch() == member.previousEpoch,
                ErrorCode.STALE_MEMBER_EPOCH,
                "epoch " + identity.epoch() + " is not " + member.epoch);
        return member;
    }

    private Member member(UUID id) {
        Member member = members.get(id);
        if (member == null) {
            throw new CallFailedException(Failure.of(
                    ErrorCode.UNKNOWN_MEMBER,
                    "member " + id + " was removed; its partitions went to " + members.keySet()));
        }
        return member;
    }

    /** Removes the member as if its session had timed out. */
    public synchronized void expire(UUID member) {
        members.remove(member);
        rebalance();
    }

    public synchronized void expireAll() {
        members.clear();
        rebalance();
    }

    /** Sets whether all requests fail with a timeout. */
    public synchronized void silent(boolean now) {
        silent = now;
    }

    public synchronized Set<UUID> members() {
        return Set.copyOf(members.keySet());
    }

    /** Returns the in-flight records from each member's latest report. */
    public synchronized List<InFlight> inFlight() {
        return members.values().stream()
                .flatMap(member -> member.progress.inFlight().stream())
                .toList();
    }

    /** Returns the longest idle time in the members' latest reports. */
    public synchronized Duration idle() {
        return members.values().stream()
                .map(member -> member.progress.idle())
                .max(Duration::compareTo)
                .orElse(Duration.ZERO);
    }

    public synchronized Optional<Long> committed(PartitionId partition) {
        return Optional.ofNullable(offsets.get(partition));
    }

    /** All offsets that were ever committed for the partition, in order. */
    public synchronized List<Long> commits(PartitionId partition) {
        return List.copyOf(commits.getOrDefault(partition, List.of()));
    }

    public synchronized void commit(PartitionId partition, long offset) {
        offsets.put(partition, offset);
    }

    private void failWhenSilent() {
        require(!silent, ErrorCode.TIMED_OUT, "injected timeout");
    }

    private static void require(boolean condition, ErrorCode code, String message) {
        if (!condition) {
            throw new CallFailedException(Failure.of(code, message));
        }
    }
}

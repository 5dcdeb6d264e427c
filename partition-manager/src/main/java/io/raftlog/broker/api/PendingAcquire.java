package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.READ;

import io.raftlog.broker.api.MemberReservations.Grant;
import io.raftlog.broker.api.MemberReservations.Member;
import io.raftlog.broker.config.QueueSettings;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.QueueBatches;
import io.raftlog.partition.QueueLeader.Acquired;
import io.raftlog.partition.queue.Acknowledgement;
import io.raftlog.partition.queue.Acquisition;
import io.raftlog.partition.queue.Demand;
import io.raftlog.partition.queue.Demand.LastDelivery;
import io.raftlog.protocol.v1.AcquireRecordsRequest;
import io.raftlog.record.RecordBatch;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An acquisition in progress. A round that has acquired records is the last one, so no delivery is counted in vain. */
final class PendingAcquire extends LongPoll<AcquireReply> implements QueueBatches.Response {
    /** The delay before another round if memory was short, or if a reservation is pending. */
    private static final long RETRY_MS = 20;

    private final QueueHandler handler;
    private final MemberReservations reservations;
    private final AcquireRequest request;
    private final int maxBytes;
    private final Lease lease;
    private final RequestTimer timer;
    private final InstantSource clock;
    private final Map<PartitionId, RequestException> refused = new ConcurrentHashMap<>();
    private final Map<PartitionId, RequestException> failures = new ConcurrentHashMap<>();
    private final Map<PartitionId, Acquired> acquired = new ConcurrentHashMap<>();
    private final List<CompletableFuture<?>> commits = new ArrayList<>();
    private final List<Supplier<CompletableFuture<Void>>> changes = new ArrayList<>();
    private AcquireRecordsRequest.@Nullable KnownBatch known;
    private Grant grant = Grant.ORDINARY;
    private boolean hasAcknowledged;
    private boolean available;
    private boolean wantsIdle;
    private boolean urgent;
    private int bytes;
    private long dueMs;

    PendingAcquire(
            QueueHandler handler,
            MemberReservations reservations,
            AcquireRequest request,
            int maxBytes,
            Lease lease,
            RequestTimer timer,
            InstantSource clock,
            Executor executor) {
        super(executor);
        this.handler = handler;
        this.reservations = reservations;
        this.request = request;
        this.maxBytes = maxBytes;
        this.lease = lease;
        this.timer = timer;
        this.clock = clock;
    }

    @Override
    void poll() {
        long nowMs = clock.millis();
        try {
            if (hasAcknowledged) {
                acquire(nowMs);
            } else {
                acknowledgeAndAcquire(nowMs);
            }
        } catch (RuntimeException | Error e) {
            reply.completeExceptionally(e);
            abandon();
            return;
        }
        if (isExpired() || urgent || request.partitions().isEmpty()) {
            finish();
            return;
        }
        List<CompletableFuture<Void>> next =
                new ArrayList<>(changes.stream().map(Supplier::get).toList());
        if (dueMs != Long.MAX_VALUE) {
            var due = new CompletableFuture<Void>();
            RequestTimer.Alarm alarm =
                    timer.after(Duration.ofMillis(Math.max(1, dueMs - nowMs)), () -> due.complete(null));
            due.whenComplete((done, cancelled) -> alarm.cancel());
            next.add(due);
        }
        await(next);
    }

    private void acknowledgeAndAcquire(long nowMs) {
        hasAcknowledged = true;
        try {
            request.acknowledgements()
                    .forEach((id, all) -> commits.add(
                            handler.enqueue(request.worker(), id, all).exceptionally(failure -> {
                                refused.put(id, RequestException.unwrap(failure));
                                return null;
                            })));
            acquire(nowMs);
        } finally {
            request.acknowledgements().keySet().forEach(handler::flush);
        }
    }

    private void acquire(long nowMs) {
        changes.clear();
        dueMs = Long.MAX_VALUE;
        wantsIdle = false;
        QueueSettings settings = handler.settings(request.worker().queue());
        if (request.worker().protocol() == QueueWorker.Protocol.SDK) {
            search(request.idle() ? LastDelivery.PREFERRED : LastDelivery.NEVER, settings, nowMs);
        } else if (request.maxRecords() == 0) {
            search(LastDelivery.NEVER, settings, nowMs);
        } else {
            acquireWithGrant(request.worker().key(), settings, nowMs);
        }
    }

    private void acquireWithGrant(Member member, QueueSettings settings, long nowMs) {
        boolean hasWaited = grant == Grant.NOTHING;
        grant = reservations.grant(member, settings.policy().sessionLockMs(), nowMs);
        // In record_limit mode Kafka's consumer fetches from one node at a time, so a paused member must not wait here.
        urgent |= hasWaited && grant == Grant.NOTHING;
        if (grant == Grant.LAST) {
            if (search(LastDelivery.ONLY, settings, nowMs) > 0) {
                reservations.delivered(member);
                return;
            }
            reservations.cancel(member);
            grant = Grant.ORDINARY;
        }
        if (grant == Grant.ORDINARY) {
            search(LastDelivery.NEVER, settings, nowMs);
        }
        if (wantsIdle) {
            reservations.reserve(member, settings.policy().sessionLockMs(), nowMs);
        }
        if (wantsIdle || grant == Grant.NOTHING) {
            dueMs = Math.min(dueMs, nowMs + RETRY_MS);
        }
    }

    /** Returns the number of acquired records. */
    private int search(LastDelivery lastDelivery, QueueSettings settings, long nowMs) {
        QueueWorker worker = request.worker();
        int records = 0;
        for (PartitionId id : handler.rotated(request.partitions())) {
            var demand = new Demand(
                    worker.holder(),
                    request.maxRecords() - records,
                    request.wholeBatches(),
                    records == 0 ? lastDelivery : LastDelivery.NEVER);
            known = request.known().get(id);
            Acquired found;
            try {
                RequestException.throwIfPresent(worker.view()
                        .refusal(READ.group(worker.queue()))
                        .or(() -> worker.view().refusal(READ.topic(id.topicId()))));
                found = handler.acquire(id, worker, demand, settings, this, nowMs);
            } catch (RequestException e) {
                failures.put(id, e);
                urgent = true;
                continue;
            }
            Acquisition acquisition = found.acquisition();
            note(id, found, nowMs);
            records += acquisition.records();
            if (acquisition.alone() || (records > 0 && (records >= request.maxRecords() || bytes >= maxBytes))) {
                break;
            }
        }
        return records;
    }

    private void note(PartitionId id, Acquired found, long nowMs) {
        Acquisition acquisition = found.acquisition();
        changes.addAll(found.changes());
        wantsIdle |= acquisition.wantsIdle();
        available |= acquisition.available();
        boolean retries = acquisition.available() || (acquisition.wantsIdle() && request.idle());
        dueMs = Math.min(dueMs, Math.min(acquisition.dueMs(), retries ? nowMs + RETRY_MS : Long.MAX_VALUE));
        urgent |= acquisition.records() > 0 || (acquisition.available() && request.maxRecords() == 0);
        if (acquisition.records() > 0) {
            acquired.put(id, found);
            commits.add(handler.translated(id, found.committed()).exceptionally(failure -> {
                acquired.remove(id);
                failures.put(id, RequestException.unwrap(failure));
                return null;
            }));
        }
    }

    @Override
    public boolean isKnown(RecordBatch batch) {
        return known != null && known.getBaseOffset() == batch.baseOffset() && known.getCrc() == batch.crc();
    }

    @Override
    public boolean tryAdd(int batchBytes) {
        boolean fits = !reservations.isPaused(request.worker().key(), grant, clock.millis())
                && (bytes == 0 || batchBytes <= maxBytes - bytes)
                && lease.tryAcquire(batchBytes);
        bytes += fits ? batchBytes : 0;
        return fits;
    }

    private void finish() {
        Futures.all(commits).whenComplete((done, failure) -> {
            if (failure != null) {
                reply.completeExceptionally(failure);
            }
            if (!reply.complete(new AcquireReply(refused, failures, acquired, available, wantsIdle))) {
                abandon();
            }
        });
    }

    /** Releases the records of a request that has ended meanwhile, so that they need not wait for their locks. */
    private void abandon() {
        lease.release();
        acquired.forEach((id, found) -> handler.acknowledge(
                request.worker(),
                id,
                found.acquisition().deliveries().stream()
                        .map(each -> new Acknowledgement(
                                each.first(), each.end(), Acknowledgement.Type.RELEASE, each.count(), 0))
                        .toList()));
    }
}

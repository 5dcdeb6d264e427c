package io.raftlog.broker;

import io.raftlog.broker.cluster.recovery.EpochExchange;
import io.raftlog.broker.cluster.recovery.LocalCopies;
import io.raftlog.broker.cluster.recovery.LostMajorityCheck;
import io.raftlog.broker.cluster.recovery.RecoveryCoordinator;
import io.raftlog.broker.cluster.recovery.RollbackGuard;
import io.raftlog.broker.cluster.recovery.Survivor;
import io.raftlog.broker.runtime.PeriodicTask;
import io.raftlog.broker.storage.Generation;
import io.raftlog.broker.transaction.OrphanedTransactions;
import io.raftlog.raft.RaftMember;
import java.util.concurrent.CompletableFuture;

/**
 * The components with which a node detects a lost majority or a stale data directory, and recovers from it.
 *
 * <p>Thread-safe.
 *
 * @param ended completes when the node must restart, and fails when it is fenced
 */
record Recovery(
        RecoveryCoordinator coordinator,
        LocalCopies copies,
        LostMajorityCheck check,
        EpochExchange epochs,
        RollbackGuard rollbacks,
        OrphanedTransactions orphans,
        PeriodicTask orphansTask,
        CompletableFuture<?> ended) {

    static Recovery start(NodeContext node, Storage storage, Consensus consensus) {
        int nodeId = node.config().nodeId();
        Generation generation = storage.generation();
        var epochs = new EpochExchange(nodeId, storage.epochs(), consensus.metadata());
        PeriodicTask exchange = node.resources().add(node.tasks().create("directory-epochs", epochs::run));
        node.resources().add(epochs.serve(exchange::wake));
        exchange.wake();
        var rollbacks = new RollbackGuard(
                nodeId,
                storage.directory(),
                storage.epochs(),
                epochs,
                consensus.metadata(),
                storage.replicas(),
                generation.fenced()::isDone);
        node.notices().add(rollbacks::notices);
        node.resources()
                .add(node.tasks().create("rollback-guard", rollbacks::run))
                .wake();

        var check = new LostMajorityCheck(nodeId, consensus.metadata(), generation);
        node.notices().addFirst(check::notices);
        node.resources().add(check.serve());
        PeriodicTask checks = node.tasks().create("lost-majority", check::run);
        node.resources().add(checks::interrupt);
        checks.wake();

        var copies = new LocalCopies(
                consensus.host(), consensus.metadata().groupId(), storage.directory(), storage.replicas());
        Survivor survivor = node.resources()
                .add(new Survivor(
                        new RaftMember(nodeId, node.config().addresses().raftAdvertised()),
                        consensus.metadata(),
                        storage.directory(),
                        copies,
                        generation));
        node.notices().addFirst(survivor::notices);
        node.resources()
                .add(node.tasks().create("recovery-orders", survivor::run))
                .wake();

        var orphans = new OrphanedTransactions(
                node.images(), storage.replicas(), () -> generation.current() != 0, node.clock());
        node.notices().add(orphans::notices);
        return new Recovery(
                new RecoveryCoordinator(
                        nodeId, consensus.metadata(), survivor, storage.founding(), generation, node.clock()),
                copies,
                check,
                epochs,
                rollbacks,
                orphans,
                node.resources().add(node.tasks().create("orphaned-transactions", orphans::run)),
                CompletableFuture.anyOf(survivor.restart(), rollbacks.restart(), generation.fenced()));
    }

    /**
     * Asks the other nodes whether a recovery has excluded this node. Must be called after the node has registered, and
     * before it serves clients. Blocks for up to four seconds. A successful registration does not rule that out, because
     * the nodes that a recovery has excluded can still form a quorum among themselves. This call is the last chance to
     * fence such a node before it serves clients.
     */
    void registered() {
        check.callAll();
        epochs.registered();
        rollbacks.registered();
        orphansTask.wake();
    }
}

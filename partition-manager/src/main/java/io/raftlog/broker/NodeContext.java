package io.raftlog.broker;

import io.raftlog.broker.access.AclAuthorizer;
import io.raftlog.broker.access.AuditFile;
import io.raftlog.broker.access.AuditLog;
import io.raftlog.broker.access.NodeSecurity;
import io.raftlog.broker.cluster.liveness.ClusterClock;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.listener.network.ServerTls;
import io.raftlog.broker.metrics.BudgetMetrics;
import io.raftlog.broker.metrics.BudgetWatch;
import io.raftlog.broker.metrics.SecurityMetrics;
import io.raftlog.broker.runtime.BudgetPressure;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.NodeThreads;
import io.raftlog.broker.runtime.PeriodicTasks;
import io.raftlog.broker.runtime.Resources;
import io.raftlog.broker.storage.OpenFileLimit;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.model.Acl;
import io.raftlog.raft.PeerPort;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The objects that all layers of a node share.
 *
 * <p>Thread-safe.
 *
 * @param images this node's copy of the metadata
 * @param clock the cluster time
 * @param notices the sources of the notices in the node's status
 * @param tls of the ports for clients
 * @param peerPort completes when the Raft server has started
 * @param monitoring empty without an HTTP listener
 * @param resources closed with the node, in reverse order
 */
record NodeContext(
        NodeConfig config,
        LatestMetadata images,
        ClusterClock clock,
        NodeNotices notices,
        NodeThreads threads,
        PeriodicTasks tasks,
        NodeBudgets budgets,
        BudgetWatch budgetWatch,
        NodeSecurity security,
        ServerTls tls,
        CompletableFuture<PeerPort> peerPort,
        Optional<Monitoring> monitoring,
        AclAuthorizer authorizer,
        AuditLog audit,
        Resources resources) {
    static NodeContext create(NodeConfig config, Resources resources) throws NodeStartException {
        NodeSecurity security = NodeSecurity.load(config, InstantSource.system());
        LatestMetadata images = new LatestMetadata();
        NodeBudgets budgets = NodeBudgets.of(
                Runtime.getRuntime().maxMemory(),
                OpenFileLimit.now().sockets(),
                config.limits().budgets());
        ServerTls tls = resources.add(
                security.hasKeys()
                        ? ServerTls.start(security.keyManager(), security.trustManager(), budgets.tlsHandshakes())
                        : ServerTls.off());
        Optional<Monitoring> monitoring = Monitoring.start(config, images, budgets, security, tls, resources);
        ClusterClock clock = new ClusterClock(InstantSource.system(), System::nanoTime);
        NodeNotices notices = new NodeNotices();
        notices.add(() -> NodeNotices.clockSkew(config.nodeId(), clock));
        var tasks = new PeriodicTasks(config.nodeId());
        notices.add(tasks::notices);
        notices.add(security::notices);
        var budgetWatch = new BudgetWatch(config.nodeId());
        budgetWatch.add(HeapShare.KAFKA_CONNECTIONS, budgets.kafkaConnections());
        budgetWatch.add(HeapShare.GRPC_CONNECTIONS, budgets.grpcConnections());
        budgetWatch.add(HeapShare.GRPC_CALLS, budgets.grpcCalls());
        notices.add(budgetWatch::notices);
        if (security.hasKeys()) {
            resources.add(tasks.create("keys", security::refresh)).wake();
        }
        AuditLog audit = resources.add(
                new AuditLog(config.nodeId(), InstantSource.system(), new AuditFile(config.dataDirectory())));
        audit.onPending(resources.add(tasks.create("audit", audit::write))::wake);
        var authorizer =
                new AclAuthorizer(images::latest, security::mode, superusers(config), audit, InstantSource.system());
        monitoring.ifPresent(port -> SecurityMetrics.register(security, audit, port.metrics()));
        return new NodeContext(
                config,
                images,
                clock,
                notices,
                resources.add(NodeThreads.start()),
                tasks,
                budgets,
                budgetWatch,
                security,
                tls,
                new CompletableFuture<>(),
                monitoring,
                authorizer,
                audit,
                resources);
    }

    private static Set<String> superusers(NodeConfig config) {
        return config.superusers().stream().map(Acl::principalOf).collect(Collectors.toSet());
    }

    /** Exports the usage of a heap share as a metric. {@code usedBytes} must be thread-safe, and must not block. */
    void measure(HeapShare share, LongSupplier usedBytes) {
        measure(share, share.bytes(), usedBytes);
    }

    /** Like {@link #measure(HeapShare, LongSupplier)}, for a share that a setting can override. */
    void measure(HeapShare share, long limitBytes, LongSupplier usedBytes) {
        monitoring.ifPresent(port -> BudgetMetrics.register(share, limitBytes, usedBytes, port.metrics()));
    }

    /** Like {@link #measure(HeapShare, LongSupplier)}, and warns before a share without owners is full. */
    void watch(HeapShare share, LongSupplier usedBytes, String hint) {
        measure(share, usedBytes);
        budgetWatch.add(() -> BudgetPressure.of(share.label(), share.bytes(), usedBytes.getAsLong(), hint));
    }

    void measure(String budget, Supplier<SlotPool.Usage> usage) {
        monitoring.ifPresent(port -> BudgetMetrics.register(budget, usage, port.metrics()));
    }

    ServerTls tlsOf(NodeConfig.Listener listener) {
        return switch (listener.security()) {
            case ON -> tls;
            case PROXY -> tls.behindProxy();
            case OFF -> ServerTls.off();
        };
    }

    NodeMeter meter() {
        return monitoring.<NodeMeter>map(Monitoring::metrics).orElse(NodeMeter.NONE);
    }
}

package io.raftlog.broker.access;

import io.raftlog.metadata.access.AccessRules;
import io.raftlog.model.Acl;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.NodeSecurityStatus;
import io.raftlog.protocol.v1.Observation;
import io.raftlog.protocol.v1.ObservedClient;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * What a node has seen in the mode {@code observe}: the clients that are plain or anonymous, and the permissions that
 * callers lack. Callers choose the names, so both lists are bounded, and a report says if something did not fit.
 *
 * <p>Thread-safe.
 */
final class Observations {
    static final int MAX_CLIENTS = 1_000;
    static final int MAX_ACTIONS = 4_000;
    /** One principal cannot take the room of all others. */
    static final int MAX_ACTIONS_PER_PRINCIPAL = 1_000;

    /** A report forgets what is older. A week includes the clients that run only on weekends. */
    static final Duration RETENTION = Duration.ofDays(7);
    /** How long after a loss a report is incomplete. A client that still runs is seen again within this time. */
    static final Duration LOSS_RETENTION = Duration.ofHours(1);

    private record Client(String principal, InetAddress address, String listener, String clientId, boolean encrypted) {}

    private record Seen(InetAddress address, long count, long lastMs) {}

    private final InstantSource clock;
    /** When each client was last seen, the least recent first. */
    private final Map<Client, Long> clients = new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

    private final Map<String, Map<Action, Seen>> actionsByPrincipal = new HashMap<>();

    /** The aliases of the latest caller of each principal in {@link #actionsByPrincipal}. */
    private final Map<String, Set<String>> aliases = new HashMap<>();

    private int actions;
    private long lastLossMs = Long.MIN_VALUE;

    Observations(InstantSource clock) {
        this.clock = clock;
    }

    void addClient(Caller caller) {
        String id = caller.clientId();
        var client = new Client(
                caller.principal(),
                caller.address(),
                caller.listener(),
                id.substring(0, Math.min(id.length(), Names.MAX_LENGTH)),
                caller.encrypted());
        synchronized (this) {
            clients.put(client, clock.millis());
            if (clients.size() > MAX_CLIENTS) {
                var eldest = clients.values().iterator();
                lastLossMs = Math.max(lastLossMs, eldest.next());
                eldest.remove();
            }
        }
    }

    /** Records a permission that the caller lacks. */
    synchronized void add(Caller caller, Action lacking) {
        // A suggestion for a resource or a user named * would grant far more than was seen.
        if (lacking.looksLikeWildcard() || caller.user().equals(Acl.WILDCARD)) {
            return;
        }
        Action action =
                lacking.scope() == Action.Scope.ANY ? lacking.onCluster().orElse(lacking) : lacking;
        Map<Action, Seen> known = actionsByPrincipal.getOrDefault(caller.principal(), Map.of());
        Seen before = known.get(action);
        if (before == null) {
            if (actions >= MAX_ACTIONS
                    || known.size() >= MAX_ACTIONS_PER_PRINCIPAL
                    || action.name().length() > AccessRules.MAX_NAME_BYTES) {
                lastLossMs = clock.millis();
                return;
            }
            actions++;
        }
        aliases.put(caller.principal(), caller.aliases());
        actionsByPrincipal
                .computeIfAbsent(caller.principal(), principal -> new HashMap<>())
                .put(action, new Seen(caller.address(), before == null ? 1 : before.count() + 1, clock.millis()));
    }

    /** Returns the observations. Those that are old or granted are forgotten, which makes room for others. */
    synchronized NodeSecurityStatus.Builder report(BiPredicate<Observation, Set<String>> granted) {
        long oldestMs = clock.millis() - RETENTION.toMillis();
        var report =
                NodeSecurityStatus.newBuilder().setIncomplete(lastLossMs > clock.millis() - LOSS_RETENTION.toMillis());
        clients.values().removeIf(lastMs -> lastMs < oldestMs);
        clients.forEach((client, lastMs) -> report.addClients(ObservedClient.newBuilder()
                .setPrincipal(client.principal())
                .setAddress(client.address().getHostAddress())
                .setListener(client.listener())
                .setClientId(client.clientId())
                .setEncrypted(client.encrypted())
                .setLastSeenMs(lastMs)));
        actionsByPrincipal.forEach((principal, known) -> known.entrySet().removeIf(entry -> {
            Observation observation = observation(principal, entry.getKey(), entry.getValue());
            boolean obsolete = observation.getLastSeenMs() < oldestMs
                    || granted.test(observation, aliases.getOrDefault(principal, Set.of()));
            if (!obsolete) {
                report.addObservations(observation);
            }
            return obsolete;
        }));
        actionsByPrincipal.values().removeIf(Map::isEmpty);
        aliases.keySet().retainAll(actionsByPrincipal.keySet());
        actions = report.getObservationsCount();
        return report;
    }

    private static Observation observation(String principal, Action action, Seen seen) {
        return Observation.newBuilder()
                .setPrincipal(principal)
                .setAddress(seen.address().getHostAddress())
                .setOperation(SecurityProtos.convert(action.operation(), io.raftlog.protocol.v1.Acl.Operation.class))
                .setResourceType(SecurityProtos.convert(action.type(), io.raftlog.protocol.v1.Acl.ResourceType.class))
                .setResourceName(action.name())
                .setCount(seen.count())
                .setLastSeenMs(seen.lastMs())
                .build();
    }
}

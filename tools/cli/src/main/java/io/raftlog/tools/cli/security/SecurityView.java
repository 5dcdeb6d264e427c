package io.raftlog.tools.cli.security;

import io.raftlog.client.admin.SecurityStatus;
import io.raftlog.model.Acl;
import io.raftlog.model.SecurityMode;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.security.AclWords;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The security status of a cluster, with the reports of its nodes merged.
 *
 * @param clients the clients without TLS or without a login
 * @param missing the permissions that callers have lacked
 * @param gaps why the lists may be incomplete
 */
record SecurityView(String mode, List<Node> nodes, List<Client> clients, List<Missing> missing, List<String> gaps) {
    /** @param unsecuredListeners the addresses of the node's listeners that have neither TLS nor logins */
    record Node(int nodeId, boolean keys, String mode, List<String> unsecuredListeners) {}

    record Client(String user, String address, String clientId, String listener, boolean tls, Instant lastSeen) {
        Client latest(Client other) {
            return lastSeen.isAfter(other.lastSeen) ? this : other;
        }
    }

    record Missing(String user, String operation, String type, String name, long count, Instant lastSeen) {
        Missing plus(Missing other) {
            Instant latest = lastSeen.isAfter(other.lastSeen) ? lastSeen : other.lastSeen;
            return new Missing(user, operation, type, name, count + other.count, latest);
        }
    }

    static SecurityView of(SecurityStatus status) {
        Map<List<Object>, Client> clients = new LinkedHashMap<>();
        Map<List<Object>, Missing> missing = new LinkedHashMap<>();
        List<String> gaps = new ArrayList<>();
        status.silentNodes().forEach(id -> gaps.add("node " + id + " has not responded, so its clients are missing"));
        for (SecurityStatus.Node node : status.nodes()) {
            node.clients()
                    .forEach(each -> clients.merge(
                            List.of(
                                    each.principal(),
                                    each.address(),
                                    each.clientId(),
                                    each.listener(),
                                    each.encrypted()),
                            client(each),
                            Client::latest));
            node.observations()
                    .forEach(each -> missing.merge(
                            List.of(each.principal(), each.operation(), each.resourceType(), each.resourceName()),
                            missing(each),
                            Missing::plus));
            if (node.incomplete()) {
                gaps.add("node " + node.nodeId() + " has observed more than it keeps");
            }
        }
        return new SecurityView(
                status.mode().label(),
                status.nodes().stream().map(SecurityView::node).toList(),
                clients.values().stream()
                        .sorted(Comparator.comparing(Client::address).thenComparing(Client::clientId))
                        .toList(),
                missing.values().stream()
                        .sorted(Comparator.comparing(Missing::user)
                                .thenComparing(Missing::type)
                                .thenComparing(Missing::name)
                                .thenComparing(Missing::operation))
                        .toList(),
                gaps);
    }

    private static Node node(SecurityStatus.Node node) {
        return new Node(
                node.nodeId(),
                node.hasKeys(),
                node.mode().label(),
                node.listeners().stream()
                        .filter(listener -> !listener.secured())
                        .map(listener -> listener.advertised().toString())
                        .toList());
    }

    private static Client client(SecurityStatus.Client client) {
        return new Client(
                AclWords.user(client.principal()),
                client.address(),
                client.clientId(),
                client.listener(),
                client.encrypted(),
                client.lastSeen());
    }

    private static Missing missing(SecurityStatus.Observation seen) {
        return new Missing(
                AclWords.user(seen.principal()),
                AclWords.word(seen.operation()),
                AclWords.word(seen.resourceType()),
                seen.resourceType() == Acl.ResourceType.CLUSTER ? "" : seen.resourceName(),
                seen.count(),
                seen.lastSeen());
    }

    static String meaning(SecurityMode mode) {
        return switch (mode) {
            case OPEN -> "everybody who reaches a port may do everything";
            case OBSERVE -> "nothing is denied, and what enforce would deny is recorded";
            case ENFORCE -> "clients need TLS, a login and permissions";
        };
    }

    List<String> nodeLines() {
        Table table = new Table("NODE", "KEYS", "MODE", "LISTENERS WITHOUT SECURITY");
        nodes.forEach(node -> table.row(
                node.nodeId(),
                node.keys() ? "yes" : "no",
                node.mode(),
                node.unsecuredListeners().isEmpty() ? null : String.join(",", node.unsecuredListeners())));
        return table.lines();
    }

    /** Describes whom the mode {@code enforce} would cut off. */
    List<String> findings(Instant now) {
        List<String> lines = new ArrayList<>();
        if (!clients.isEmpty()) {
            Table table = new Table("ADDRESS", "CLIENT ID", "USER", "TLS", "LAST SEEN");
            clients.forEach(each -> table.row(
                    each.address(),
                    each.clientId().isEmpty() ? null : each.clientId(),
                    each.user(),
                    each.tls() ? "yes" : "no",
                    ago(each.lastSeen(), now)));
            lines.add("clients without TLS or a login:");
            lines.addAll(indented(table.lines()));
        }
        if (!missing.isEmpty()) {
            Table table = new Table("USER", "OPERATION", "RESOURCE", "COUNT", "LAST SEEN");
            missing.forEach(each -> table.row(
                    each.user(),
                    each.operation(),
                    (each.type() + " " + each.name()).strip(),
                    Units.count(each.count()),
                    ago(each.lastSeen(), now)));
            lines.add("requests that no rule allows:");
            lines.addAll(indented(table.lines()));
        }
        lines.addAll(gaps);
        return lines;
    }

    /** The next step towards the mode {@code enforce}. */
    String next() {
        if (!mode.equals(SecurityMode.OPEN.label())) {
            return !clients.isEmpty()
                    ? "give each client a login:  raftlog user create NAME, raftlog user config NAME --for java"
                    : missing.isEmpty() ? "raftlog security enforce" : "raftlog acl suggest";
        }
        String keyless = nodes.stream()
                .filter(node -> !node.keys())
                .map(node -> Integer.toString(node.nodeId()))
                .collect(Collectors.joining(", "));
        return keyless.isEmpty()
                ? "raftlog security observe"
                : "set security.file on node " + keyless + " and restart; raftlog security init writes the file";
    }

    static List<String> indented(List<String> lines) {
        return lines.stream().map(line -> "  " + line).toList();
    }

    private static String ago(Instant then, Instant now) {
        return Units.duration(then.isAfter(now) ? Duration.ZERO : Duration.between(then, now)) + " ago";
    }
}

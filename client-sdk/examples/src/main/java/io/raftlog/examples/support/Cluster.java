package io.raftlog.examples.support;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.error.RefusedException;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.utils.Utils;

/**
 * Finds the cluster that a program's first argument names, by default the local one, and creates the missing topics.
 * Without a cluster, prints one line and ends the program with status 1.
 */
public final class Cluster {
    private static final int CONNECT_TIMEOUT_MS = 5_000;

    private Cluster() {}

    /** Connects raftlog's client. A new topic has three partitions. */
    public static RaftlogClient connect(String[] args, String... topics) throws Exception {
        String servers = args.length > 0 ? args[0] : "127.0.0.1:9401,127.0.0.1:9402,127.0.0.1:9403";
        RaftlogClient client;
        try {
            client = RaftlogClient.connect(servers);
        } catch (RefusedException e) {
            throw exit(e.code() == ErrorCode.UNREACHABLE ? noCluster(servers) : e.getMessage());
        }
        var existing = client.admin().listTopics().get();
        for (String name : topics) {
            if (existing.stream().noneMatch(topic -> topic.name().equals(name))) {
                client.admin().createTopic(NewTopic.of(name).withPartitions(3)).get();
            }
        }
        return client;
    }

    /** Returns the value of {@code bootstrap.servers} for Kafka's clients. */
    public static String kafkaServers(String[] args, org.apache.kafka.clients.admin.NewTopic... topics)
            throws Exception {
        String servers = args.length > 0 ? args[0] : "127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094";
        // Kafka's clients would retry for a minute before they report that nobody listens.
        if (Arrays.stream(servers.split(",")).noneMatch(Cluster::listens)) {
            throw exit(noCluster(servers));
        }
        try (var admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            for (var created : admin.createTopics(List.of(topics)).values().values()) {
                try {
                    created.get();
                } catch (ExecutionException e) {
                    if (!(e.getCause() instanceof TopicExistsException)) {
                        throw e;
                    }
                }
            }
        }
        return servers;
    }

    private static boolean listens(String address) {
        String host = Utils.getHost(address.strip());
        if (host == null) {
            throw exit("\"" + address + "\" is not an address; expected host:port");
        }
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, Utils.getPort(address.strip())), CONNECT_TIMEOUT_MS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static String noCluster(String servers) {
        return "no node responds at " + servers + "; start a cluster first: ./raftlog local start";
    }

    /** Does not return. Callers throw the result, so that the compiler knows this too. */
    static AssertionError exit(String message) {
        System.err.println(message);
        System.exit(1);
        return new AssertionError();
    }
}

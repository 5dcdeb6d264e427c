package io.raftlog.broker;

import io.raftlog.broker.config.ConfigKeys;
import io.raftlog.model.NodeAddress;

/**
 * A port of a node.
 *
 * <p>Immutable.
 *
 * @param name the name of the listener; empty for the default listener and for the Raft and HTTP ports
 * @param address the advertised address. The HTTP port is not advertised, so this is its bound address
 */
record NodePort(int nodeId, Kind kind, String name, NodeAddress address) {
    enum Kind {
        RAFT("Raft port", ConfigKeys.RAFT_LISTEN, ConfigKeys.RAFT_ADVERTISED),
        CLIENT("client port", ConfigKeys.LISTEN, ConfigKeys.ADVERTISED),
        KAFKA("Kafka port", ConfigKeys.KAFKA_LISTEN, ConfigKeys.KAFKA_ADVERTISED),
        HTTP("HTTP port", ConfigKeys.HTTP_LISTEN, ConfigKeys.HTTP_LISTEN);

        private final String label;
        final String listenKey;
        final String advertisedKey;

        Kind(String label, String listenKey, String advertisedKey) {
            this.label = label;
            this.listenKey = listenKey;
            this.advertisedKey = advertisedKey;
        }
    }

    /** Returns the port's name for use in messages. Corresponding ports have the same label on all nodes. */
    String label() {
        return name.isEmpty() ? kind.label : kind.label + " \"" + name + "\"";
    }
}

package io.raftlog.tools.cluster;

import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/** Finds free loopback ports by counting up from a first port, so that a cluster usually gets the same ports. */
public final class FreePorts {
    private static final int MAX_PORT = 65_535;

    private FreePorts() {}

    /** Returns {@code count} free ports at or above {@code first}, in increasing order. The ports are not reserved. */
    public static List<Integer> find(int first, int count) {
        List<Integer> found = new ArrayList<>();
        for (int port = first; port <= MAX_PORT && found.size() < count; port++) {
            if (isFree(port)) {
                found.add(port);
            }
        }
        if (found.size() < count) {
            throw new LocalClusterException(
                    ErrorCode.ADDRESS_IN_USE, "there are no " + count + " free ports from " + first + " on");
        }
        return found;
    }

    /** Whether a server can listen on the port now. */
    static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            // Connections in TIME_WAIT must not make the port look occupied.
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getByName(LocalCluster.HOST), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}

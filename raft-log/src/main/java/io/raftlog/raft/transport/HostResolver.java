package io.raftlog.raft.transport;

import io.raftlog.common.DaemonThreads;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the host names of other nodes. Only the first lookup of a name blocks. Later calls return the last address, and
 * refresh it in the background, so a failover does not depend on the DNS server.
 *
 * <p>Thread-safe.
 */
final class HostResolver {
    private static final Logger LOG = LoggerFactory.getLogger(HostResolver.class);

    @FunctionalInterface
    interface Lookup {
        InetAddress of(String host) throws UnknownHostException;
    }

    private final Lookup lookup;
    private final Map<String, InetAddress> addresses = new ConcurrentHashMap<>();
    private final Set<String> refreshing = ConcurrentHashMap.newKeySet();
    private final Executor executor = Executors.newCachedThreadPool(DaemonThreads.named("raft-dns"));

    HostResolver(Lookup lookup) {
        this.lookup = lookup;
    }

    InetAddress resolve(String host) throws UnknownHostException {
        InetAddress last = addresses.get(host);
        if (last == null) {
            last = lookup.of(host);
            addresses.put(host, last);
        } else if (!host.equals(last.getHostAddress()) && refreshing.add(host)) {
            executor.execute(() -> refresh(host));
        }
        return last;
    }

    private void refresh(String host) {
        try {
            addresses.put(host, lookup.of(host));
        } catch (UnknownHostException e) {
            LOG.debug("cannot resolve {}; keeping its last address", host, e);
        } finally {
            refreshing.remove(host);
        }
    }
}

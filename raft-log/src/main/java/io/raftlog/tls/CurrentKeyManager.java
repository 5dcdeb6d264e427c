package io.raftlog.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Offers one key, which can be replaced while handshakes are in progress. A handshake asks for an alias, and then
 * separately for its key and its certificate. So each key has its own alias, and the previous one stays available.
 *
 * <p>Thread-safe, but only one thread may call {@link #replace}.
 */
final class CurrentKeyManager extends X509ExtendedKeyManager {
    private final ConcurrentSkipListMap<Long, CertifiedKey> keys;

    CurrentKeyManager(CertifiedKey key) {
        this.keys = new ConcurrentSkipListMap<>(Map.of(0L, key));
    }

    void replace(CertifiedKey key) {
        long previous = keys.lastKey();
        keys.put(previous + 1, key);
        keys.headMap(previous).clear();
    }

    private String alias() {
        return keys.lastKey().toString();
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
        CertifiedKey key = keys.get(Long.valueOf(alias));
        return key == null ? null : key.chain().toArray(X509Certificate[]::new);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
        CertifiedKey key = keys.get(Long.valueOf(alias));
        return key == null ? null : key.key();
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        return new String[] {alias()};
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
        return new String[] {alias()};
    }

    @Override
    public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return alias();
    }

    @Override
    public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return alias();
    }

    @Override
    public String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return alias();
    }

    @Override
    public String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
        return alias();
    }
}

package io.raftlog.tools.kafka;

import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tls.TlsFileException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;

/**
 * Issues a new admin certificate for each connection of Kafka's Java client (KIP-519). The client would otherwise keep
 * its first certificate, which expires after five minutes.
 *
 * <p>Confined to the client's network thread once it is configured.
 */
public final class AdminSslEngineFactory extends DefaultSslEngineFactory {
    private static final String SECURITY_FILE = "raftlog.security.file";

    private final Map<String, Object> settings = new HashMap<>();

    /** Returns the settings that make a client use this factory, in addition to {@link ClientLogin#settings}. */
    public static Map<String, String> settings(Path securityFile) {
        return Map.of(
                SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG,
                AdminSslEngineFactory.class.getName(),
                SECURITY_FILE,
                securityFile.toString());
    }

    @Override
    public void configure(Map<String, ?> configs) {
        settings.putAll(configs);
        super.configure(configs);
    }

    @Override
    public SSLEngine createClientSslEngine(String host, int port, String endpointIdentification) {
        try {
            CertifiedKey admin = ClusterAuthority.read(Path.of(String.valueOf(settings.get(SECURITY_FILE))))
                    .issueAdmin(Instant.now());
            settings.put(SslConfigs.SSL_KEYSTORE_CERTIFICATE_CHAIN_CONFIG, new Password(admin.chainPem()));
            settings.put(SslConfigs.SSL_KEYSTORE_KEY_CONFIG, new Password(admin.keyPem()));
        } catch (TlsFileException e) {
            throw new UncheckedIOException(e);
        }
        super.configure(settings);
        return super.createClientSslEngine(host, port, endpointIdentification);
    }
}

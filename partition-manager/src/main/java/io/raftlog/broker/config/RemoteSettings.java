package io.raftlog.broker.config;

import static io.raftlog.broker.config.ConfigSource.broken;
import static org.apache.kafka.common.config.ConfigDef.Importance.LOW;
import static org.apache.kafka.common.config.ConfigDef.Importance.MEDIUM;
import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Range.between;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.raftlog.objectstore.DirectoryStore;
import io.raftlog.objectstore.NoCredentialsException;
import io.raftlog.objectstore.ObjectStore;
import io.raftlog.objectstore.S3Options;
import io.raftlog.objectstore.S3Store;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/**
 * The bucket of tiered topics. It bypasses the ACLs, so only a node's configuration names it. Credentials come from AWS's default chain.
 *
 * <p>Immutable.
 *
 * @param url empty if the node has no bucket
 * @param deleteDelay how long an object stays after it is no longer needed
 * @param uploadBytesPerSecond 0 for no limit
 * @param downloadBytesPerSecond 0 for no limit
 */
public record RemoteSettings(
        String url, S3Options s3, Duration deleteDelay, long uploadBytesPerSecond, long downloadBytesPerSecond) {
    public static final String URL = "remote.url";

    private static final String ENDPOINT = "remote.endpoint";
    private static final String ADDRESSING = "remote.addressing";
    private static final String REGION = "remote.region";
    private static final String CA = "remote.ca";
    private static final String STORAGE_CLASS = "remote.storage.class";
    private static final String DELETE_DELAY_MS = "remote.delete.delay.ms";
    private static final String UPLOAD_RATE = "remote.log.manager.copy.max.bytes.per.second";
    private static final String DOWNLOAD_RATE = "remote.log.manager.fetch.max.bytes.per.second";

    private static final String FILE = "file://";

    /** Adds these settings to the node's other settings. */
    static void addTo(ConfigDef others) {
        others.define(
                        URL,
                        STRING,
                        "",
                        matching(
                                Pattern.compile(S3Options.URL.pattern() + "|" + FILE + "/\\P{Cntrl}+"),
                                "s3://BUCKET/PREFIX or file:///DIRECTORY"),
                        MEDIUM,
                        "Where topics with remote.storage.enable keep their old records. The same on all nodes, which must share a directory."
                                + " Credentials come from AWS's usual places. Empty: no topic can be tiered.")
                .define(
                        ENDPOINT,
                        STRING,
                        "",
                        matching(S3Options.ENDPOINT, "http://HOST:PORT or https://HOST:PORT"),
                        MEDIUM,
                        "The server of the bucket. Empty: Amazon's S3.")
                .define(
                        ADDRESSING,
                        STRING,
                        "",
                        matching(Pattern.compile("path|virtual"), "path or virtual"),
                        LOW,
                        "Whether requests name the bucket in the path, or as a virtual host: BUCKET.HOST. Empty: path if remote.endpoint is set, else virtual.")
                .define(REGION, STRING, "", LOW, "The region of the bucket. Empty: from AWS's usual places.")
                .define(
                        CA,
                        STRING,
                        "",
                        LOW,
                        "PEM file with the CAs that certify the server of the bucket. Empty: those of Java.")
                .define(
                        STORAGE_CLASS,
                        STRING,
                        "",
                        matching(
                                Pattern.compile("(?!GLACIER$|DEEP_ARCHIVE$)[A-Z_]+"),
                                "a class that can be read at once"),
                        LOW,
                        "The storage class of new objects, such as STANDARD_IA. Empty: the default of the bucket.")
                .define(
                        DELETE_DELAY_MS,
                        LONG,
                        Duration.ofDays(1).toMillis(),
                        between(1_000, Duration.ofDays(365).toMillis()),
                        LOW,
                        "How long an object stays in the bucket after retention, a trim or the deletion of its topic. Until then a deleted topic"
                                + " can be restored, and a snapshot of the nodes' volumes finds all its objects.")
                .define(
                        UPLOAD_RATE,
                        LONG,
                        0L,
                        atLeast(0),
                        LOW,
                        "Maximum bytes per second that this node uploads. 0: no limit.")
                .define(
                        DOWNLOAD_RATE,
                        LONG,
                        0L,
                        atLeast(0),
                        LOW,
                        "Maximum bytes per second that this node downloads for consumers. 0: no limit.");
    }

    /** The error does not repeat the value, which may contain a password. */
    private static ConfigDef.Validator matching(Pattern pattern, String description) {
        return ConfigDef.LambdaValidator.with(
                (name, value) -> {
                    if (value instanceof String text
                            && !text.isEmpty()
                            && !pattern.matcher(text).matches()) {
                        throw new ConfigException(name + " must be " + description);
                    }
                },
                () -> description + ", or empty");
    }

    /** @param values the parsed value of each key */
    static RemoteSettings parse(Map<String, ConfigSource.Setting> settings, Function<String, Object> values)
            throws NodeStartException {
        Function<String, Optional<String>> text =
                key -> Optional.of((String) values.apply(key)).filter(value -> !value.isEmpty());
        String url = (String) values.apply(URL);
        for (String key : List.of(ENDPOINT, ADDRESSING, REGION, CA, STORAGE_CLASS)) {
            if (text.apply(key).isPresent() && !url.startsWith("s3:")) {
                throw broken(
                        TlsSettings.place(settings, key) + key + " is set, but " + URL + " names no bucket",
                        "set " + URL + "=s3://BUCKET/PREFIX");
            }
        }
        return new RemoteSettings(
                url,
                new S3Options(
                        text.apply(ENDPOINT).map(URI::create),
                        text.apply(REGION),
                        TlsSettings.path(settings, CA),
                        text.apply(STORAGE_CLASS),
                        text.apply(ADDRESSING)
                                .map(style -> S3Options.Addressing.valueOf(style.toUpperCase(Locale.ROOT)))),
                Duration.ofMillis((Long) values.apply(DELETE_DELAY_MS)),
                (Long) values.apply(UPLOAD_RATE),
                (Long) values.apply(DOWNLOAD_RATE));
    }

    public boolean hasBucket() {
        return !url.isEmpty();
    }

    /** Opens the store, and sends no request to it. Looking for credentials may take seconds. */
    public ObjectStore open() throws IOException {
        if (!hasBucket()) {
            throw new IOException("the node has no " + URL);
        }
        try {
            return url.startsWith(FILE)
                    ? new DirectoryStore(Path.of(url.substring(FILE.length())))
                    : S3Store.open(url, s3);
        } catch (NoCredentialsException e) {
            throw new IOException(NoCredentialsException.PROBLEM + "; " + NoCredentialsException.HINT, e);
        }
    }
}

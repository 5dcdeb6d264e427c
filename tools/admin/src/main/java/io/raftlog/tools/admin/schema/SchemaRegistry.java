package io.raftlog.tools.admin.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.raftlog.tools.admin.schema.Decoded.Outcome;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Fetches schemas by their ids, and caches them. A record chooses only the id, and no redirect is followed, so no
 * producer can make this process call another address.
 *
 * <p>Thread-safe.
 */
final class SchemaRegistry {
    /** How long a failure is remembered. Otherwise each record of a scan would wait for the registry. */
    static final Duration RETRY_BACKOFF = Duration.ofSeconds(10);

    private static final int TIMEOUT_MS = 5_000;

    /** The limit on the responses for one schema and its references. */
    private static final int MAX_SCHEMA_BYTES = 1 << 20;

    /** The cache weighs the text of schemas. Parsed, they take about ten times as much. */
    private static final int MAX_CACHED_BYTES = 2 * MAX_SCHEMA_BYTES;

    private static final int MIN_ENTRY_BYTES = 100;

    /** A decoder, or why there is none. */
    record Lookup(@Nullable JsonDecoder decoder, Outcome outcome, String problem, int bytes, Instant expiry) {}

    private final String url;
    private final Optional<String> userInfo;
    private final InstantSource clock;
    private final Cache<Integer, Lookup> cache = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(MAX_CACHED_BYTES)
            .<Integer, Lookup>weigher((id, lookup) -> MIN_ENTRY_BYTES + lookup.bytes())
            .build();

    /** The last failure to get any response. It stands for all ids until it expires. */
    private volatile @Nullable Lookup outage;

    SchemaRegistry(String url, Optional<String> userInfo, InstantSource clock) {
        this.url = url.replaceFirst("/$", "");
        this.userInfo = userInfo;
        this.clock = clock;
    }

    String url() {
        return url;
    }

    /** Blocks while the schema is fetched. */
    Lookup lookUp(int id) {
        return unexpired(cache.getIfPresent(id)).or(() -> unexpired(outage)).orElseGet(() -> {
            Lookup fetched = new Fetch(id).run();
            cache.put(id, fetched);
            return fetched;
        });
    }

    private Optional<Lookup> unexpired(@Nullable Lookup lookup) {
        return Optional.ofNullable(lookup).filter(it -> it.expiry().isAfter(clock.instant()));
    }

    private Lookup failure(Outcome outcome, String problem) {
        return new Lookup(
                null, outcome, problem, problem.length(), clock.instant().plus(RETRY_BACKOFF));
    }

    /** The requests for one schema. */
    private final class Fetch {
        private final int id;
        private final Set<String> visited = new HashSet<>();
        private final Map<String, String> references = new LinkedHashMap<>();
        private int bytes;

        /** The HTTP status of the last request; 0 if it had no response. */
        private int status;

        Fetch(int id) {
            this.id = id;
        }

        Lookup run() {
            JsonNode schema;
            try {
                schema = get("/schemas/ids/" + id);
                resolve(schema);
            } catch (IOException | RuntimeException e) {
                if (status == HttpURLConnection.HTTP_NOT_FOUND && visited.isEmpty()) {
                    return failure(Outcome.UNKNOWN_SCHEMA, "the registry at " + url + " has no schema " + id);
                }
                Lookup failed =
                        failure(Outcome.UNAVAILABLE, "cannot get schemas from " + url + ": " + Decoded.reason(e));
                if (status == 0) {
                    outage = failed;
                }
                return failed;
            }
            try {
                return new Lookup(parse(schema), Outcome.DECODED, "", bytes, Instant.MAX);
            } catch (IOException | RuntimeException | StackOverflowError e) {
                return failure(Outcome.INVALID, "schema " + id + " cannot be parsed: " + Decoded.reason(e));
            }
        }

        private JsonDecoder parse(JsonNode schema) throws IOException {
            String text = schema.path("schema").asString("");
            String type = schema.path("schemaType").asString("AVRO");
            return switch (type) {
                case "AVRO" -> new AvroDecoder(text, references.values());
                case "PROTOBUF" -> new ProtobufDecoder(text, references);
                case "JSON" -> (json, offset, out) -> out.write(new String(json, offset, json.length - offset, UTF_8));
                default -> throw new IOException("unknown type " + type);
            };
        }

        private void resolve(JsonNode schema) throws IOException {
            for (JsonNode reference : schema.path("references")) {
                String subject = URLEncoder.encode(reference.path("subject").asString(""), UTF_8)
                        .replace("+", "%20");
                String path = "/subjects/" + subject + "/versions/"
                        + reference.path("version").asInt(0);
                if (visited.add(path)) {
                    JsonNode referenced = get(path);
                    resolve(referenced);
                    references.put(
                            reference.path("name").asString(""),
                            referenced.path("schema").asString(""));
                }
            }
        }

        private JsonNode get(String path) throws IOException {
            var http = (HttpURLConnection) URI.create(url + path).toURL().openConnection();
            http.setConnectTimeout(TIMEOUT_MS);
            http.setReadTimeout(TIMEOUT_MS);
            http.setInstanceFollowRedirects(false);
            http.setRequestProperty("Accept", "application/vnd.schemaregistry.v1+json, application/json");
            userInfo.ifPresent(it -> http.setRequestProperty(
                    "Authorization", "Basic " + Base64.getEncoder().encodeToString(it.getBytes(UTF_8))));
            try {
                status = 0;
                status = http.getResponseCode();
                if (status != HttpURLConnection.HTTP_OK) {
                    throw new IOException("HTTP status " + status + " for " + path);
                }
                byte[] body = http.getInputStream().readNBytes(MAX_SCHEMA_BYTES - bytes + 1);
                bytes += body.length;
                if (bytes > MAX_SCHEMA_BYTES) {
                    throw new IOException("schema " + id + " has more than " + MAX_SCHEMA_BYTES + " bytes");
                }
                return JsonMapper.shared().readTree(body);
            } finally {
                http.disconnect();
            }
        }
    }
}

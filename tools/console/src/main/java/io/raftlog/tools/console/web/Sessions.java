package io.raftlog.tools.console.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.RaftlogClient;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.console.watch.ClusterWatch;
import java.net.InetAddress;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of a console. A login connects a client with the user's password, so the cluster checks it. The console
 * has no account of its own.
 *
 * <p>Thread-safe. Clients connect and close outside of the lock.
 */
final class Sessions implements AutoCloseable {
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    static final Duration MAX_IDLE = Duration.ofMinutes(30);

    /** Each session has a client with its threads. */
    static final int MAX_SESSIONS = 32;

    /** A user's further logins end that user's oldest session, and not those of others. The API's sessions count separately. */
    static final int MAX_SESSIONS_PER_USER = 4;

    private static final String CLIENT_ID = "raftlog-console";
    private static final String ANONYMOUS = "anonymous";
    private static final String COOKIE = "cookie:";

    private record Entry(Session session, Instant lastUsed) {}

    private final Supplier<ClientConfig> cluster;
    private final Function<ClientConfig, RaftlogClient> connector;
    private final InstantSource clock;
    private final SecureRandom random = new SecureRandom();
    private final String salt = newToken();

    /** The least recently used comes first. */
    @GuardedBy("this")
    private final Map<String, Entry> entries = new LinkedHashMap<>();

    @GuardedBy("this")
    private boolean closed;

    Sessions(Supplier<ClientConfig> cluster, Function<ClientConfig, RaftlogClient> connector, InstantSource clock) {
        this.cluster = cluster;
        this.connector = connector;
        this.clock = clock;
    }

    /** The session that all callers share if the cluster has no logins. */
    Session anonymous() {
        return find(ANONYMOUS).orElseGet(() -> connect(ANONYMOUS, CLIENT_ID, null));
    }

    /** Returns the value of a cookie for a new session. Throws if the cluster refuses the login. */
    String logIn(InetAddress browser, String user, String password) {
        String token = newToken();
        connect(COOKIE + token, clientId(browser), password(user, password));
        return token;
    }

    Optional<Session> withCookie(String token) {
        return find(COOKIE + token);
    }

    /**
     * The session of Basic authentication. Requests with the same password reuse it for a minute at most, so that a replaced
     * password stops working.
     */
    Session withPassword(InetAddress browser, String user, String password) {
        Credentials.Password login = password(user, password);
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest((salt + user + ":" + password).getBytes(UTF_8));
            String key = HexFormat.of().formatHex(digest) + clock.instant().truncatedTo(ChronoUnit.MINUTES);
            return find(key).orElseGet(() -> connect(key, clientId(browser), login));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError(e);
        }
    }

    /** The audit log has the client id, and so it shows where a login through the console came from. */
    private static String clientId(InetAddress browser) {
        return CLIENT_ID + "@" + browser.getHostAddress();
    }

    private static Credentials.Password password(String user, String password) {
        if (user.isEmpty() || user.contains(":")) {
            throw CommandFailure.of(ErrorCode.AUTHENTICATION_FAILED, "the name or the password is wrong");
        }
        return new Credentials.Password(user, password);
    }

    private synchronized Optional<Session> find(String key) {
        Optional<Session> found = Optional.ofNullable(entries.remove(key)).map(Entry::session);
        found.ifPresent(session -> entries.put(key, new Entry(session, clock.instant())));
        return found;
    }

    private Session connect(String key, String clientId, Credentials.@Nullable Password login) {
        ClientConfig base = cluster.get();
        RaftlogClient client = connector.apply(new ClientConfig(
                base.bootstrapServers(),
                clientId,
                REQUEST_TIMEOUT,
                base.clusterId(),
                login == null ? null : base.tls(),
                login,
                base.observers()));
        Session session = new Session(login == null ? "" : login.user(), client, new ClusterWatch(client, clock));
        List<Session> surplus = new ArrayList<>();
        Optional<Session> kept = add(key, session, surplus);
        surplus.forEach(each -> each.client().close());
        return kept.orElseThrow(() -> CommandFailure.of(ErrorCode.CLOSED, "the console is stopping"));
    }

    /** Returns the session of the key, which a concurrent request may have added first. */
    private synchronized Optional<Session> add(String key, Session session, List<Session> surplus) {
        if (closed || entries.containsKey(key)) {
            surplus.add(session);
            return find(key);
        }
        List<String> own = entries.entrySet().stream()
                .filter(entry -> entry.getValue().session().user().equals(session.user()))
                .map(Map.Entry::getKey)
                .filter(each -> each.startsWith(COOKIE) == key.startsWith(COOKIE))
                .toList();
        if (own.size() >= MAX_SESSIONS_PER_USER || entries.size() >= MAX_SESSIONS) {
            String oldest = own.isEmpty() ? entries.keySet().iterator().next() : own.get(0);
            surplus.addAll(remove((each, entry) -> each.equals(oldest)));
        }
        entries.put(key, new Entry(session, clock.instant()));
        return Optional.of(session);
    }

    void end(Session session) {
        endAll((key, entry) -> entry.session().equals(session));
    }

    void endIdle() {
        Instant limit = clock.instant().minus(MAX_IDLE);
        endAll((key, entry) -> entry.lastUsed().isBefore(limit));
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        endAll((key, entry) -> true);
    }

    private void endAll(BiPredicate<String, Entry> condition) {
        remove(condition).forEach(session -> session.client().close());
    }

    private synchronized List<Session> remove(BiPredicate<String, Entry> condition) {
        List<Session> removed = new ArrayList<>();
        entries.entrySet()
                .removeIf(entry -> condition.test(entry.getKey(), entry.getValue())
                        && removed.add(entry.getValue().session()));
        return removed;
    }

    private String newToken() {
        byte[] bytes = new byte[32];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }
}

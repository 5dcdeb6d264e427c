package io.raftlog.tools.console.web;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.console.watch.ClusterWatch;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * A request that has passed the checks of the {@link WebServer}. Its methods throw {@link CommandFailure} for bad
 * input.
 *
 * <p>Confined to the thread of its handler.
 */
public final class Request {
    static final String APPLY = "apply";
    static final String CONFIRM = "confirm";
    private static final int MAX_LINK_CHARS = 2_000;

    private final String origin;
    private final String rawPath;
    private final Map<String, String> variables;
    private final Map<String, List<String>> parameters;
    private final byte[] body;
    private final Access access;
    private final Supplier<Session> session;

    Request(
            String origin,
            String rawPath,
            Map<String, String> variables,
            Map<String, List<String>> parameters,
            byte[] body,
            Access access,
            Supplier<Session> session) {
        this.origin = origin;
        this.rawPath = rawPath;
        this.variables = variables;
        this.parameters = parameters;
        this.body = body;
        this.access = access;
        this.session = session;
    }

    /** The console as the caller has addressed it, such as {@code http://127.0.0.1:9400}. */
    public String origin() {
        return origin;
    }

    public String rawPath() {
        return rawPath;
    }

    /** The value of a variable of the route's pattern. */
    public String path(String variable) {
        return Objects.requireNonNull(variables.get(variable), variable);
    }

    public int pathInt(String variable) {
        long number = pathLong(variable);
        if (number != (int) number) {
            throw CommandFailure.usage(variable + " is out of range: " + number);
        }
        return (int) number;
    }

    public long pathLong(String variable) {
        return parse(variable, path(variable));
    }

    /** The parameters of the query, and those of a posted form unless the path is below {@code /api/}. */
    public Map<String, List<String>> parameters() {
        return parameters;
    }

    /** The link to this request's page without some of its parameters. */
    String linkWithout(String... names) {
        String link = rawPath;
        for (Map.Entry<String, List<String>> parameter : parameters.entrySet()) {
            for (String value :
                    List.of(names).contains(parameter.getKey()) ? List.<String>of() : parameter.getValue()) {
                link = Links.with(link, parameter.getKey(), value);
                // A list repeats this link in each of its headings.
                if (link.length() > rawPath.length() + MAX_LINK_CHARS) {
                    throw CommandFailure.usage("the parameters of this page are too long");
                }
            }
        }
        return link;
    }

    public List<String> params(String name) {
        return parameters.getOrDefault(name, List.of());
    }

    /** The first value of a parameter; empty if there is none. */
    public String param(String name) {
        return params(name).stream().findFirst().orElse("");
    }

    public OptionalLong number(String name) {
        return param(name).isBlank() ? OptionalLong.empty() : OptionalLong.of(parse(name, param(name)));
    }

    private static long parse(String name, String text) {
        try {
            return Long.parseLong(text.strip());
        } catch (NumberFormatException e) {
            throw CommandFailure.usage(name + " must be a whole number");
        }
    }

    /** The body, of at most {@link WebServer#MAX_BODY_BYTES}. The array is not copied. */
    public byte[] body() {
        return body;
    }

    /** What the console offers. Pages leave out the controls that would be refused. */
    public Access access() {
        return access;
    }

    public boolean mayChange() {
        return access.includes(Access.CHANGE);
    }

    /** {@link ChangeMode#APPLY} if the request comes from the page of a {@link Plan}. */
    public ChangeMode mode() {
        return param(APPLY).isEmpty() ? ChangeMode.DRY_RUN : ChangeMode.APPLY;
    }

    /** Throws if the change is to be applied, but the user has not typed this name. */
    public void requireConfirmed(String name) {
        if (mode() == ChangeMode.APPLY && !param(CONFIRM).equals(name)) {
            throw CommandFailure.usage("not confirmed; nothing was changed", "go back, and type the name exactly");
        }
    }

    /** The client of the user. The first call connects, and throws if the cluster does not respond. Do not close it. */
    public RaftlogClient client() {
        return session.get().client();
    }

    public Admin admin() {
        return client().admin();
    }

    public ClusterWatch watch() {
        return session.get().watch();
    }

    /** Waits for a response for longer than the client does, so that the client's error is reported. */
    public <T> T await(CompletableFuture<T> response) throws ExecutionException, InterruptedException {
        try {
            return response.get(2 * Sessions.REQUEST_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw CommandFailure.of(
                    ErrorCode.TIMED_OUT,
                    "the cluster has not responded",
                    "a change may still take effect: check before you repeat it");
        }
    }
}

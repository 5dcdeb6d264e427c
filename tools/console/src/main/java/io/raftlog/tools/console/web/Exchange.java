package io.raftlog.tools.console.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.console.watch.ClusterSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one request: checks its host and origin, finds its user and its route, and renders the response or the error.
 *
 * <p>Confined to the thread of the request.
 */
public final class Exchange {
    private static final Logger LOG = LoggerFactory.getLogger(Exchange.class);
    private static final TemplateEngine TEMPLATES = TemplateEngine.createPrecompiled(ContentType.Html);

    private static final Map<String, String> HEADERS = Map.of(
            "Content-Security-Policy",
                    "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
            "X-Content-Type-Options", "nosniff",
            "Referrer-Policy", "same-origin",
            "Cache-Control", "no-store");

    private static final String HTMX = "/META-INF/resources/webjars/htmx.org/2.0.11/dist/htmx.min.js";
    private static final Map<String, String> ASSET_TYPES =
            Map.of("css", "text/css; charset=utf-8", "js", "text/javascript; charset=utf-8", "svg", "image/svg+xml");

    private static final int MAX_FORM_BYTES = 256 << 10;
    private static final int MAX_MESSAGE_CHARS = 300;
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    /** What all requests of a server share. */
    record Site(
            WebServer.Settings settings,
            List<Section> sections,
            Sessions sessions,
            FailedLogins failedLogins,
            Guard guard) {}

    /**
     * The view of {@code login.jte}.
     *
     * @param next the page to open after the login
     * @param user the name of the failed attempt; empty if there is none
     * @param error null before the first attempt
     */
    public record Login(String next, String user, @Nullable ErrorReport error) {}

    /**
     * The view of {@code error.jte}.
     *
     * @param retries whether the page reloads when the cluster responds again
     */
    public record Failure(ErrorReport error, boolean retries) {}

    private final Site site;
    private final HttpCall http;
    private final InetAddress browser;
    private final String path;
    private final String url;
    private final boolean isGet;
    private final boolean isApi;
    private @Nullable Session session;
    private boolean showsNavigation;

    Exchange(Site site, HttpCall http) {
        this.site = site;
        this.http = http;
        this.browser = site.settings().behindProxy() ? http.forwardedFor() : http.remoteAddress();
        this.path = Objects.requireNonNullElse(http.uri().getRawPath(), "/");
        String query = http.uri().getRawQuery();
        this.url = query == null ? path : path + "?" + query;
        this.isGet = http.method().equals("GET");
        this.isApi = path.startsWith("/api/");
    }

    void serve() throws IOException {
        Response response;
        try {
            response = respond();
            response = response instanceof Response.Streamed ? response : render(200, response);
        } catch (Exception e) {
            response = failure(e);
        }
        HEADERS.forEach(http::setHeader);
        if (response instanceof Response.Streamed streamed) {
            try {
                setHeaders(streamed.contentType(), streamed.headers());
                streamed.body().writeTo(http.stream());
            } finally {
                streamed.release().run();
            }
        } else if (response instanceof Response.Content content) {
            setHeaders(content.contentType(), content.headers());
            http.send(content.status(), content.body());
        }
    }

    private void setHeaders(String contentType, Map<String, String> headers) {
        headers.forEach(http::setHeader);
        http.setHeader("Content-Type", contentType);
    }

    private Response respond() throws Exception {
        String host = Objects.requireNonNullElse(header("Host"), "");
        site.guard().checkHost(host);
        if (!isGet) {
            Guard.checkOrigin(host, header("Sec-Fetch-Site"), header("Origin"));
        } else if (path.startsWith("/assets/")) {
            return asset(path.substring("/assets/".length()));
        }
        int maxBytes = isApi ? WebServer.MAX_BODY_BYTES : MAX_FORM_BYTES;
        byte[] body = isGet ? new byte[0] : http.body();
        if (body.length > maxBytes) {
            String message = "the request is larger than " + (maxBytes >> 10) + " KiB";
            return error(
                    413,
                    ErrorReport.of(CommandFailure.usage(message, "send less at a time, or use the raftlog command")));
        }
        String query = Objects.requireNonNullElse(http.uri().getRawQuery(), "");
        Map<String, List<String>> parameters = Links.parameters(isApi ? query : query + "&" + new String(body, UTF_8));
        if (site.settings().needsLogin().getAsBoolean()) {
            Optional<Response> login = authenticate(parameters);
            if (login.isPresent()) {
                return login.get();
            }
        }
        showsNavigation = true;
        if (isGet && path.equals(Layout.STATUS_PATH)) {
            return new Response.Fragment("parts/status.jte", snapshot());
        }
        List<String> segments = Links.segments(path);
        for (Route route : site.sections().stream()
                .flatMap(section -> section.routes().stream())
                .toList()) {
            Optional<Map<String, String>> variables = route.match(segments);
            if (variables.isPresent() && route.method().equals(http.method())) {
                Access access = site.settings().access();
                if (!access.includes(route.access())) {
                    throw CommandFailure.of(
                            ErrorCode.NOT_AUTHORIZED,
                            "this console has the access \"" + access.label() + "\"",
                            "start it with console.access=" + route.access().label()
                                    + ", or run one of your own:  raftlog console");
                }
                String origin = site.settings().scheme() + host;
                return route.handler()
                        .handle(new Request(origin, path, variables.get(), parameters, body, access, this::session));
            }
        }
        throw CommandFailure.of(ErrorCode.NOT_FOUND, "there is no " + http.method() + " " + Names.printable(path));
    }

    /** Finds the caller's session, or returns the response of a login or a logout. */
    private Optional<Response> authenticate(Map<String, List<String>> form) {
        if (isApi) {
            session = basicAuthentication();
            return Optional.empty();
        }
        session = cookie("session").flatMap(site.sessions()::withCookie).orElse(null);
        if (!isGet && path.equals("/login")) {
            return Optional.of(logIn(first(form, "user"), first(form, "password"), first(form, "next")));
        }
        if (session == null) {
            return Optional.of(loginPage(isGet ? url : "/", "", null));
        }
        if (!isGet && path.equals("/logout")) {
            site.sessions().end(session);
            setCookie("session", "");
            return Optional.of(new Response.Redirect("/", ""));
        }
        return Optional.empty();
    }

    private static String first(Map<String, List<String>> form, String name) {
        return form.getOrDefault(name, List.of("")).get(0);
    }

    private Response logIn(String user, String password, String next) {
        // Anything but a path of this console would be an open redirect.
        String target = next.matches("/(?![/\\\\]|login)[!-~]*") ? next : "/";
        try {
            setCookie(
                    "session",
                    site.failedLogins()
                            .attempt(browser, user, () -> site.sessions().logIn(browser, user, password)));
            return new Response.Redirect(target, "");
        } catch (RuntimeException e) {
            return loginPage(target, user, ErrorReport.of(e));
        }
    }

    private Response.Content loginPage(String next, String user, @Nullable ErrorReport error) {
        showsNavigation = false;
        session = null;
        // A poll makes its page reload, so that the form appears there.
        return render(error == null ? 200 : 403, Response.page("Log in", "login.jte", new Login(next, user, error), ""))
                .with("HX-Refresh", "true");
    }

    private Session basicAuthentication() {
        String header = Objects.requireNonNullElse(header("Authorization"), "");
        String[] login = header.regionMatches(true, 0, "Basic ", 0, 6)
                ? decodeBase64(header.substring(6)).split(":", 2)
                : new String[0];
        if (login.length < 2) {
            throw CommandFailure.of(ErrorCode.UNAUTHENTICATED, "this cluster needs a login", "add it:  curl -u NAME");
        }
        return site.failedLogins()
                .attempt(browser, login[0], () -> site.sessions().withPassword(browser, login[0], login[1]));
    }

    /** Returns an empty text for anything but Base64. */
    private static String decodeBase64(String text) {
        return text.strip().matches("[A-Za-z0-9+/]*={0,2}")
                ? new String(Base64.getDecoder().decode(text.strip()), UTF_8)
                : "";
    }

    private Session session() {
        if (session == null) {
            session = site.sessions().anonymous();
        }
        return session;
    }

    /** Returns the nodes' status for the header; empty if there is none, in which case the page itself says why. */
    private Optional<ClusterSnapshot> snapshot() throws InterruptedException {
        try {
            return Optional.of(session().watch().snapshot());
        } catch (RuntimeException e) {
            LOG.debug("the cluster's status is unknown", e);
            return Optional.empty();
        }
    }

    private static Response asset(String name) throws IOException {
        String type = name.matches("[a-z-]+\\.[a-z]+") ? ASSET_TYPES.get(name.substring(name.indexOf('.') + 1)) : null;
        try (InputStream in =
                type == null ? null : Exchange.class.getResourceAsStream(name.equals("htmx.js") ? HTMX : name)) {
            if (in == null || type == null) {
                throw CommandFailure.of(ErrorCode.NOT_FOUND, "there is no such file");
            }
            return new Response.Content(200, type, in.readAllBytes()).with("Cache-Control", "max-age=60");
        }
    }

    private Response.Content failure(Exception thrown) {
        // The SDK and the parsers of units report a bad argument in this way.
        ErrorReport error = ErrorReport.of(
                thrown instanceof IllegalArgumentException
                        ? CommandFailure.usage(String.valueOf(thrown.getMessage()))
                        : thrown);
        if (error.code().equals(ErrorCode.INTERNAL.label())) {
            LOG.warn("the console cannot serve {}", Names.printable(path), thrown);
        }
        boolean loginFailed = Stream.of(ErrorCode.UNAUTHENTICATED, ErrorCode.AUTHENTICATION_FAILED)
                .anyMatch(code -> code.label().equals(error.code()));
        if (loginFailed && site.settings().needsLogin().getAsBoolean()) {
            if (session != null) {
                site.sessions().end(session);
            }
            // There is no WWW-Authenticate header, because a browser would then cache the password, and send it with
            // cross-site requests.
            return isApi ? error(401, error) : loginPage(isGet ? url : "/", "", error);
        }
        return error(status(error), error);
    }

    /** The HTTP status of a failure. */
    public static int status(ErrorReport error) {
        return switch (error.exitCode()) {
            case NOT_FOUND -> 404;
            case DENIED -> 403;
            case UNAVAILABLE -> 503;
            default -> error.code().equals(ErrorCode.INTERNAL.label()) ? 500 : 400;
        };
    }

    private Response.Content error(int status, ErrorReport error) {
        if (isApi) {
            return new Response.Content(status, "application/json", (error.json() + "\n").getBytes(UTF_8));
        }
        String title = switch (status) {
            case 403 -> "Not allowed";
            case 404 -> "Not found";
            case 503 -> error.code().equals(ErrorCode.BUSY.label()) ? "Busy" : "The cluster does not respond";
            default -> "That did not work";
        };
        boolean retries = isGet && status == 503;
        String command = error.code().isEmpty() ? "" : "raftlog explain " + error.code();
        return render(
                status,
                Response.page(title, "error.jte", new Failure(error, retries), command)
                        .every(retries ? RETRY_INTERVAL : Duration.ZERO));
    }

    private Response.Content render(int status, Response response) {
        if (response instanceof Response.Content content) {
            return content;
        }
        if (response instanceof Response.Redirect redirect) {
            String message = redirect.message();
            if (!message.isEmpty()) {
                setCookie(
                        "message",
                        URLEncoder.encode(message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS)), UTF_8));
            }
            return new Response.Content(303, "text/plain", new byte[0]).with("Location", redirect.location());
        }
        var html = new BoundedHtml();
        if (response instanceof Response.Fragment fragment) {
            TEMPLATES.render(fragment.template(), fragment.view(), new EscapedHtml(html));
        } else {
            TEMPLATES.render("layout.jte", layout((Response.Page) response), new EscapedHtml(html));
        }
        return new Response.Content(status, "text/html; charset=utf-8", html.toByteArray());
    }

    private Layout layout(Response.Page page) {
        Optional<String> message = header("HX-Request") == null ? cookie("message") : Optional.empty();
        message.ifPresent(shown -> setCookie("message", ""));
        return new Layout(
                page,
                output -> TEMPLATES.render(page.template(), page.view(), output),
                showsNavigation
                        ? site.sections().stream()
                                .filter(section -> !section.title().isEmpty())
                                .toList()
                        : List.of(),
                Optional.ofNullable(session).flatMap(known -> known.watch().snapshotNow()),
                session == null ? "" : session.user(),
                site.settings().access(),
                Optional.ofNullable(session)
                        .flatMap(known -> known.watch().caveat())
                        .orElse(""),
                message.map(Exchange::decodeMessage).orElse(""),
                url,
                showsNavigation ? peers() : List.of());
    }

    private List<Response.Link> peers() {
        // A path that begins with a slash cannot change the host of a link.
        String page = isGet && path.startsWith("/") ? url : "/";
        return site.settings().peers().stream()
                .map(NodeAddress::toString)
                .filter(peer -> !peer.equals(header("Host")))
                .map(peer -> new Response.Link(peer, site.settings().scheme() + peer + page))
                .toList();
    }

    private static String decodeMessage(String cookie) {
        try {
            return URLDecoder.decode(cookie, UTF_8);
        } catch (IllegalArgumentException notOurs) {
            return "";
        }
    }

    private @Nullable String header(String name) {
        return http.header(name);
    }

    /** Browsers share cookies between the ports of a host, so the name has the port. */
    private String cookieName(String purpose) {
        return "raftlog-" + purpose + "-" + http.localPort();
    }

    private Optional<String> cookie(String purpose) {
        String prefix = cookieName(purpose) + "=";
        return Stream.of(Objects.requireNonNullElse(header("Cookie"), "").split("; ?"))
                .filter(cookie -> cookie.startsWith(prefix))
                .map(cookie -> cookie.substring(prefix.length()))
                .findFirst();
    }

    /** An empty value deletes the cookie. */
    private void setCookie(String purpose, String value) {
        http.addHeader(
                "Set-Cookie",
                cookieName(purpose) + "=" + value + "; Path=/; HttpOnly; SameSite=Strict"
                        + (site.settings().browsersUseTls() ? "; Secure" : "")
                        + (value.isEmpty() ? "; Max-Age=0" : ""));
    }
}

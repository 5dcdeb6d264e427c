package io.raftlog.tools.console.users;

import io.raftlog.client.admin.AccessDecision;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.DeletedUser;
import io.raftlog.client.admin.Identity;
import io.raftlog.client.admin.Security;
import io.raftlog.client.admin.User;
import io.raftlog.client.admin.UserListing;
import io.raftlog.model.Acl;
import io.raftlog.model.ScramCredential;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.security.AclView;
import io.raftlog.tools.admin.security.AclWords;
import io.raftlog.tools.admin.security.Grants;
import io.raftlog.tools.admin.security.RandomPassword;
import io.raftlog.tools.admin.security.Visibility;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Paging;
import io.raftlog.tools.console.web.Plan;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.Section;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lists and changes users and their ACLs. */
public final class UserPages {
    private static final List<String> RULE_COLUMNS = List.of("Rule", "Operation", "Resource", "From");

    /** A name that has an account or rules. Users of certificates and tokens need no account. */
    public record Row(String name, Optional<UserListing> account, long rules) {
        public String login() {
            return account.map(user -> user.mechanisms().isEmpty()
                            ? user.external() ? "certificate or token" : "certificate"
                            : "password")
                    .orElse(name.equals(Acl.WILDCARD) ? "all users" : "no account");
        }
    }

    /** The view of {@code users/list.jte}. */
    public record Users(Identity caller, Paging<Row> rows, String filter, boolean mayChange, Optional<String> caveat) {}

    /** The fields of {@code users/action.jte}, as they were typed. */
    public record Action(String operation, String type, String name) {
        public static final Action NONE = new Action("", "", "");

        public String words() {
            return String.join(" ", operation, type, name).strip();
        }
    }

    /**
     * The view of {@code users/user.jte}.
     *
     * @param rules also those for all users
     * @param question what was asked to be explained
     */
    public record Details(
            Row user,
            Paging<Acl> rules,
            Action question,
            Optional<AccessDecision> decision,
            boolean mayChange,
            Optional<String> caveat) {}

    /** The view of {@code users/password.jte}. */
    public record NewPassword(String user, String password) {}

    private UserPages() {}

    public static Section section() {
        return Section.of(
                "Users",
                Route.get("/users", UserPages::list),
                Route.post("/users", UserPages::create),
                Route.get("/users/{user}", UserPages::describe),
                Route.post("/users/{user}/password", UserPages::resetPassword),
                Route.post("/users/{user}/delete", UserPages::delete),
                Route.post("/users/{user}/acls/add", UserPages::addRule),
                Route.post("/users/{user}/acls/remove", UserPages::removeRule));
    }

    private static Security security(Request request) {
        return request.admin().security();
    }

    private static Map<String, Row> rows(Request request, List<Acl> acls) throws Exception {
        Map<String, Long> rules = acls.stream()
                .collect(Collectors.groupingBy(acl -> AclWords.user(acl.principal()), Collectors.counting()));
        Map<String, Row> rows = new TreeMap<>();
        rules.forEach((name, count) -> rows.put(name, new Row(name, Optional.empty(), count)));
        for (UserListing user : request.await(security(request).listUsers())) {
            rows.put(user.name(), new Row(user.name(), Optional.of(user), rules.getOrDefault(user.name(), 0L)));
        }
        return rows;
    }

    private static Response list(Request request) throws Exception {
        String filter = request.param("filter").strip();
        List<Row> rows = rows(request, request.await(security(request).listAcls())).values().stream()
                .filter(row -> row.name().contains(filter))
                .toList();
        var view = new Users(
                request.await(security(request).whoAmI()),
                Paging.of(request, rows),
                filter,
                request.mayChange(),
                caveat(request));
        return Response.page("Users", "users/list.jte", view, "raftlog user list");
    }

    private static Optional<String> caveat(Request request) throws Exception {
        return request.await(Visibility.caveatOfAcls(security(request)));
    }

    private static Response describe(Request request) throws Exception {
        String name = request.path("user");
        List<Acl> acls = request.await(security(request).listAcls());
        Row user = rows(request, acls).getOrDefault(name, new Row(name, Optional.empty(), 0));
        var question = new Action(request.param("operation"), request.param("type"), request.param("name"));
        Optional<AccessDecision> decision = Optional.empty();
        if (!question.operation().isEmpty()) {
            decision = Optional.of(request.await(security(request)
                    .explain(principal(request), List.of(), "", operation(request), type(request), resource(request))));
        }
        var view = new Details(
                user,
                Paging.of(request, AclWords.applyingTo(principal(request), acls)),
                question,
                decision,
                request.mayChange(),
                caveat(request));
        return Response.page(
                        name,
                        "users/user.jte",
                        view,
                        ShellCommand.of("acl list", name).toString())
                .under("Users", "/users");
    }

    private static Response create(Request request) throws Exception {
        String name = request.param("user").strip();
        List<String> options = new ArrayList<>();
        for (String option : List.of("writes", "reads", "group")) {
            names(request, option).forEach(value -> options.add("--" + option + "=" + value));
        }
        Stream.of("monitor", "admin").filter(request.param("role")::equals).forEach(role -> options.add("--" + role));
        List<Acl> acls = new Grants(
                        names(request, "writes"),
                        names(request, "reads"),
                        List.of(),
                        names(request, "group"),
                        List.of(),
                        List.of(),
                        options.contains("--monitor"),
                        /* export= */ false,
                        options.contains("--admin"))
                .aclsOf(name);
        if (request.mode() == ChangeMode.DRY_RUN) {
            ShellCommand command = ShellCommand.of("user create", name);
            for (String option : options) {
                command = command.with(option);
            }
            request.await(security(request).createUser(new User(name, List.of()), acls, ChangeMode.DRY_RUN));
            return withRules(
                            Plan.of(
                                    request,
                                    "Create " + name + " with a generated password and "
                                            + Units.plural(acls.size(), "rule") + ".",
                                    "/users"),
                            acls)
                    .page("Create a user", command.toString());
        }
        String password = RandomPassword.generate();
        request.await(security(request)
                .createUser(new User(name, ScramCredential.ofPassword(password)), acls, ChangeMode.APPLY));
        return passwordPage(name, password);
    }

    private static List<String> names(Request request, String parameter) {
        return Stream.of(request.param(parameter).split(","))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .toList();
    }

    private static Response resetPassword(Request request) throws Exception {
        String name = request.path("user");
        boolean disconnects = !request.param("disconnect").isEmpty();
        if (request.mode() == ChangeMode.DRY_RUN) {
            String summary = "Replace the password of " + name + " with a generated one. "
                    + (disconnects ? "Its sessions end." : "Its open connections and sessions go on.");
            ShellCommand command = ShellCommand.of("user password", name);
            return Plan.of(request, summary, Links.to("users", name))
                    .page("Replace a password", (disconnects ? command.with("--disconnect") : command).toString());
        }
        String password = RandomPassword.generate();
        request.await(
                disconnects
                        ? security(request).setPasswordAndDisconnect(name, password)
                        : security(request).setPassword(name, password));
        return passwordPage(name, password);
    }

    private static Response passwordPage(String name, String password) {
        return Response.page(
                        "The password of " + name,
                        "users/password.jte",
                        new NewPassword(name, password),
                        ShellCommand.of("user config", name)
                                .with("--for", "java")
                                .toString())
                .under("Users", "/users");
    }

    private static Response delete(Request request) throws Exception {
        String name = request.path("user");
        request.requireConfirmed(name);
        DeletedUser deleted = request.await(security(request).deleteUser(name, request.mode()));
        if (request.mode() == ChangeMode.APPLY) {
            return new Response.Redirect(
                    "/users",
                    "Deleted " + name + "."
                            + (deleted.unconfirmedNodes().isEmpty()
                                    ? ""
                                    : " Nodes " + deleted.unconfirmedNodes()
                                            + " have not confirmed that, and may serve the user for another minute."));
        }
        String summary = "Delete " + name + " with "
                + Units.plural(deleted.deletedAcls().size(), "rule") + ", and end its sessions."
                + (deleted.keptAcls().isEmpty() ? "" : " Its rules that deny are kept.");
        return withRules(Plan.of(request, summary, Links.to("users", name)), deleted.deletedAcls())
                .confirming(name)
                .page("Delete a user", ShellCommand.of("user delete", name).toString());
    }

    private static Response addRule(Request request) throws Exception {
        Acl typed = AclWords.allow(request.path("user"), operation(request), type(request), resource(request));
        Acl rule = rule(request, typed.resourceName(), typed.patternType());
        if (request.await(security(request).addAcls(List.of(rule), request.mode()))
                .isEmpty()) {
            return new Response.Redirect(Links.to("users", request.path("user")), "The rule exists already.");
        }
        return ruleChanged(request, rule, "add", "Add", "Added");
    }

    /** The name is taken as it is, because a literal name may end in a star. */
    private static Response removeRule(Request request) throws Exception {
        Acl rule = rule(
                request,
                request.param("name"),
                request.param("prefix").equals("true") ? Acl.PatternType.PREFIXED : Acl.PatternType.LITERAL);
        if (request.await(security(request).removeAcls(List.of(rule), request.mode()))
                .isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.NOT_FOUND,
                    "there is no rule " + Names.printable(AclView.of(rule).sentence()));
        }
        return ruleChanged(request, rule, "remove", "Remove", "Removed");
    }

    private static Response ruleChanged(Request request, Acl rule, String verb, String planned, String done) {
        String back = Links.to("users", request.path("user"));
        String sentence = " the rule: " + AclView.of(rule).sentence() + ".";
        return request.mode() == ChangeMode.APPLY
                ? new Response.Redirect(back, done + sentence)
                : Plan.of(request, planned + sentence, back)
                        .page(
                                planned + " a rule",
                                ShellCommand.ofAcl(verb, rule).toString());
    }

    private static Acl rule(Request request, String name, Acl.PatternType pattern) {
        return new Acl(
                principal(request),
                request.param("host").isBlank()
                        ? Acl.WILDCARD
                        : request.param("host").strip(),
                operation(request),
                constant(request, "permission", Acl.PermissionType.values()),
                type(request),
                name,
                pattern);
    }

    private static String principal(Request request) {
        String name = request.path("user");
        return name.startsWith(Acl.GROUP_PREFIX) ? name : Acl.USER_PREFIX + name;
    }

    private static Acl.Operation operation(Request request) {
        return constant(request, "operation", Acl.Operation.values());
    }

    private static Acl.ResourceType type(Request request) {
        return constant(request, "type", Acl.ResourceType.values());
    }

    private static String resource(Request request) {
        return AclWords.resourceName(
                type(request),
                request.param("name").isBlank() ? null : request.param("name").strip());
    }

    private static <T extends Enum<T>> T constant(Request request, String parameter, T[] constants) {
        return Stream.of(constants)
                .filter(each -> AclWords.word(each).equals(request.param(parameter)))
                .findFirst()
                .orElseThrow(() -> CommandFailure.usage(parameter + " is none of "
                        + Stream.of(constants).map(AclWords::word).toList()));
    }

    private static Plan withRules(Plan plan, List<Acl> acls) {
        return plan.withTable(
                RULE_COLUMNS,
                AclView.of(acls).stream()
                        .map(acl -> List.of(acl.permission(), acl.operation(), acl.resource(), acl.from()))
                        .toList());
    }
}

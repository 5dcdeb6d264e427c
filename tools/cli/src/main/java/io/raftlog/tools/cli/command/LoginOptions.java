package io.raftlog.tools.cli.command;

import io.raftlog.client.Profile;
import io.raftlog.tools.admin.output.CommandFailure;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The global options for TLS and logins. None takes a secret, because other users can see a process's arguments. */
public class LoginOptions {
    @Option(
            names = "--profile",
            paramLabel = "NAME",
            scope = ScopeType.INHERIT,
            order = 920,
            description = "The cluster and login of a profile, by name or as a file. Default: $RAFTLOG_PROFILE.")
    @Nullable
    String profile;

    @Option(
            names = "--security-file",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            order = 921,
            description = "The cluster's cluster.pem, to be its admin. Default: $RAFTLOG_SECURITY_FILE, else that of"
                    + " the profile, the local cluster or this machine's node.")
    public @Nullable Path securityFile;

    @Option(
            names = "--user",
            paramLabel = "NAME",
            scope = ScopeType.INHERIT,
            order = 922,
            description = "Log in as this user, with a password. Default: $RAFTLOG_USER.")
    @Nullable
    String user;

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            order = 923,
            description = "The password of --user. Default: $RAFTLOG_PASSWORD, else a prompt.")
    @Nullable
    Path passwordFile;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            order = 924,
            description = "Log in with this OIDC token.")
    @Nullable
    Path tokenFile;

    @Option(
            names = "--tls-certificate",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            order = 925,
            description = "Log in with this certificate.")
    @Nullable
    Path certificate;

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            order = 926,
            description = "The key of --tls-certificate, if it is in another file.")
    @Nullable
    Path key;

    @Option(
            names = "--tls-ca",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            order = 927,
            description = "Use TLS, and trust the CAs in this file. Default: $RAFTLOG_CA_FILE.")
    @Nullable
    Path ca;

    @Option(
            names = "--tls",
            scope = ScopeType.INHERIT,
            order = 928,
            description = "Use TLS, and trust the system's CAs.")
    boolean systemCas;

    @Option(
            names = "--no-tls",
            scope = ScopeType.INHERIT,
            order = 929,
            description = "Use neither TLS nor a login, even if keys are found.")
    boolean plain;

    /** Returns what these options say about TLS and the login. */
    final Profile asProfile(Stdio stdio) {
        if (key != null && certificate == null) {
            throw CommandFailure.usage("--tls-key needs --tls-certificate");
        }
        if (systemCas && ca != null) {
            throw CommandFailure.usage("give either --tls or --tls-ca");
        }
        Profile given = Profile.EMPTY
                .with(Profile.Key.SECURITY_FILE, resolved(stdio, securityFile))
                .with(Profile.Key.USER, user)
                .with(Profile.Key.PASSWORD, passwordFile == null ? null : Passwords.read(stdio, passwordFile))
                .with(Profile.Key.TOKEN_FILE, resolved(stdio, tokenFile))
                .with(Profile.Key.TLS_CERTIFICATE, resolved(stdio, certificate))
                .with(Profile.Key.TLS_KEY, resolved(stdio, key))
                .with(Profile.Key.TLS_CA, systemCas ? Profile.SYSTEM_CAS : resolved(stdio, ca));
        if (plain && !given.equals(Profile.EMPTY)) {
            throw CommandFailure.usage("--no-tls excludes the options for TLS and logins");
        }
        return given;
    }

    /** Returns what the environment says about TLS and the login. */
    static Profile ofEnvironment(Stdio stdio) {
        return Profile.EMPTY
                .with(Profile.Key.SECURITY_FILE, file(stdio.variable("RAFTLOG_SECURITY_FILE"), stdio))
                .with(Profile.Key.USER, stdio.variable("RAFTLOG_USER").orElse(null))
                .with(Profile.Key.PASSWORD, stdio.variable("RAFTLOG_PASSWORD").orElse(null))
                .with(Profile.Key.TLS_CA, file(stdio.variable("RAFTLOG_CA_FILE"), stdio));
    }

    private static @Nullable Path file(Optional<String> name, Stdio stdio) {
        return name.map(stdio.directory()::resolve).orElse(null);
    }

    private static @Nullable Path resolved(Stdio stdio, @Nullable Path file) {
        return file == null ? null : stdio.directory().resolve(file);
    }
}

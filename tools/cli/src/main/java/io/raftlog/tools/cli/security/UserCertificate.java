package io.raftlog.tools.cli.security;

import io.raftlog.client.Profile;
import io.raftlog.client.admin.UserListing;
import io.raftlog.protocol.Names;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.SecretFile;
import io.raftlog.tools.cli.command.ClientLogins;
import io.raftlog.tools.cli.command.Subcommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "certificate",
        description = "Issue a client certificate for a user, and write it with its key to a PEM file.",
        footer = {"", "This needs cluster.pem. The certificate ends with raftlog user revoke, and with its user."})
final class UserCertificate extends Subcommand {
    static final Duration DEFAULT_LIFETIME = Duration.ofDays(365);

    @Parameters(paramLabel = "USER", description = "The name of the user.")
    String name = "";

    @Option(names = "--valid", paramLabel = "DURATION", description = "How long it is valid. Default: 365d.")
    Duration lifetime = DEFAULT_LIFETIME;

    @Option(names = "--to", paramLabel = "FILE", description = "The file to write or replace. Default: USER.pem.")
    @Nullable
    Path to;

    /** The command's output with {@code -o json}. */
    private record Issued(String user, String file, Instant expires) {}

    @Override
    protected ExitCode run() throws Exception {
        UserListing user = UserCommand.find(this, name);
        Path file = stdio().directory().resolve(to == null ? Path.of(Names.fileName(name) + ".pem") : to);
        if (to == null && Files.exists(file)) {
            throw CommandFailure.usage(file + " exists", "to replace it, name it:  --to " + file.getFileName());
        }
        CertifiedKey issued = issue(target(), user, lifetime);
        SecretFile.write(file, issued.chainPem() + issued.keyPem());
        output().print(
                        new Issued(name, file.toString(), issued.expiry()),
                        view -> List.of("wrote " + view.file() + "   valid until " + view.expires()));
        return ExitCode.OK;
    }

    /** Issues a certificate with the {@code cluster.pem} that the command has found. */
    static CertifiedKey issue(Profile target, UserListing user, Duration lifetime, String... alternatives) {
        if (lifetime.isZero()) {
            throw CommandFailure.usage("--valid cannot be 0");
        }
        String file = target.get(Profile.Key.SECURITY_FILE)
                .orElseThrow(() -> CommandFailure.usage(
                        "a certificate can be issued only with cluster.pem; name it:  --security-file FILE",
                        alternatives));
        return ClientLogins.authority(Path.of(file))
                .issueUser(user.name(), user.certificateTag(), lifetime, Instant.now());
    }
}

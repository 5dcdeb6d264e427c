package io.raftlog.broker.access;

import io.raftlog.broker.config.ConfigKeys;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.config.TextFile;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.Acl;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.ScramCredential;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.SecurityProtos;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.UUID;

/** The user {@code admin} that {@code security.admin.password.file} creates in a cluster that has never had a user. */
public final class FirstAdmin {
    private static final String NAME = "admin";

    private FirstAdmin() {}

    /**
     * Returns the command that creates the user, with ACLs that allow everything.
     *
     * @param passwordFile holds the password, and possibly a line break after it
     */
    public static Command command(Path passwordFile) throws NodeStartException {
        var create = ChangeAccess.CreateUser.newBuilder()
                .setName(NAME)
                .setOnlyAsFirst(true)
                .setCertificateTag(new SecureRandom().nextLong())
                .addAllCredentials(SecurityProtos.credentialsToProto(ScramCredential.ofPassword(read(passwordFile))));
        for (ResourceType type :
                List.of(ResourceType.CLUSTER, ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
            String name = type == ResourceType.CLUSTER ? Acl.CLUSTER_NAME : Acl.WILDCARD;
            create.addAcls(
                    SecurityProtos.toProto(Acl.allow(NAME, Acl.Operation.ALL, type, name, Acl.PatternType.LITERAL)));
        }
        return Commands.changeAccess(
                UUID.randomUUID(), ChangeAccess.newBuilder().setCreateUser(create));
    }

    private static String read(Path file) throws NodeStartException {
        String hint = "write the password into it, on one line; or unset " + ConfigKeys.ADMIN_PASSWORD_FILE;
        List<String> lines;
        try {
            lines = TextFile.read(file).lines().toList();
        } catch (IOException e) {
            throw new NodeStartException(
                    ErrorCode.CONFIG_BROKEN, "cannot read " + ConfigKeys.ADMIN_PASSWORD_FILE + ": " + e, hint, e);
        }
        if (lines.size() != 1 || lines.get(0).isBlank()) {
            throw new NodeStartException(
                    ErrorCode.CONFIG_BROKEN, file + " must have exactly one line, which is not blank", hint);
        }
        return lines.get(0);
    }
}

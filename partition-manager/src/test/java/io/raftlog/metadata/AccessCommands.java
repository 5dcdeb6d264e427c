package io.raftlog.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.Acl;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.ScramCredential.Mechanism;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/** Builds changes of access, each with a new id. The ids are the same in every run. */
final class AccessCommands {
    private long lastId;

    /** A valid credential that costs no hashing. */
    static ScramCredential credential(ScramMechanism mechanism, String password) {
        return ScramCredential.ofSaltedPassword(
                mechanism, password.getBytes(UTF_8), "salt".getBytes(UTF_8), ScramCredential.MIN_ITERATIONS);
    }

    static Acl reads(String user, Acl.PermissionType type, String topic) {
        return new Acl(
                "User:" + user, "*", Acl.Operation.READ, type, Acl.ResourceType.TOPIC, topic, Acl.PatternType.LITERAL);
    }

    Command createUser(String name, List<ScramCredential> credentials, List<Acl> acls) {
        return of(ChangeAccess.newBuilder()
                .setCreateUser(ChangeAccess.CreateUser.newBuilder()
                        .setName(name)
                        .addAllCredentials(SecurityProtos.credentialsToProto(credentials))
                        .addAllAcls(SecurityProtos.aclsToProto(acls))));
    }

    Command createFirstUser(String name) {
        return of(ChangeAccess.newBuilder()
                .setCreateUser(
                        ChangeAccess.CreateUser.newBuilder().setName(name).setOnlyAsFirst(true)));
    }

    Command alterUser(String name, List<ScramCredential> credentials, boolean disconnect) {
        return of(ChangeAccess.newBuilder()
                .setAlterUser(ChangeAccess.AlterUser.newBuilder()
                        .setName(name)
                        .addAllCredentials(SecurityProtos.credentialsToProto(credentials))
                        .setDisconnect(disconnect)));
    }

    Command alterCredentials(String name, List<ScramCredential> upsert, Mechanism... delete) {
        return of(ChangeAccess.newBuilder()
                .setAlterCredentials(ChangeAccess.AlterCredentials.newBuilder()
                        .setName(name)
                        .addAllUpsert(SecurityProtos.credentialsToProto(upsert))
                        .addAllDelete(List.of(delete))));
    }

    Command deleteUser(String name) {
        return of(ChangeAccess.newBuilder().setDeleteUser(name));
    }

    Command alterAcls(Collection<Acl> add, Collection<Acl> remove) {
        return of(ChangeAccess.newBuilder()
                .setAlterAcls(ChangeAccess.AlterAcls.newBuilder()
                        .addAllAdd(SecurityProtos.aclsToProto(add))
                        .addAllRemove(SecurityProtos.aclsToProto(remove))));
    }

    Command limitWrites(QuotaEntity entity, long rate) {
        return of(ChangeAccess.newBuilder().setAlterQuota(quota(entity).setProducerByteRate(rate)));
    }

    Command limitReads(QuotaEntity entity, long rate) {
        return of(ChangeAccess.newBuilder().setAlterQuota(quota(entity).setConsumerByteRate(rate)));
    }

    private static ChangeAccess.AlterQuota.Builder quota(QuotaEntity entity) {
        return ChangeAccess.AlterQuota.newBuilder().setEntity(SecurityProtos.toProto(entity));
    }

    Command setMode(SecurityMode mode, long confirmedRevision, Integer... nodesWithKeys) {
        return of(ChangeAccess.newBuilder()
                .setSetMode(ChangeAccess.SetMode.newBuilder()
                        .setMode(SecurityProtos.toProto(mode))
                        .setConfirmedRevision(confirmedRevision)
                        .addAllNodesWithKeys(List.of(nodesWithKeys))));
    }

    /** The command as a node in the mode {@code open} proposes it. */
    static Command unchecked(Command command) {
        return command.toBuilder()
                .setAccess(command.getAccess().toBuilder().setUnchecked(true))
                .build();
    }

    private Command of(ChangeAccess.Builder change) {
        return Commands.changeAccess(nextId(), change);
    }

    private UUID nextId() {
        return new UUID(7, ++lastId);
    }
}

package io.raftlog.metadata.access;

import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.metadata.v1.SnapshotAccess;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramMechanism;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.SecurityProtos;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/** Converts the messages of {@code access.proto}. Invalid content causes an {@link IllegalArgumentException}. */
public final class AccessCodec {
    private AccessCodec() {}

    /** Converts every field of a command, so that applying it cannot fail. */
    public static void validate(ChangeAccess command) {
        ByteStrings.uuid(command.getId());
        SecurityProtos.credentialsFromProto(command.getCreateUser().getCredentialsList());
        SecurityProtos.aclsFromProto(command.getCreateUser().getAclsList());
        SecurityProtos.credentialsFromProto(command.getAlterUser().getCredentialsList());
        SecurityProtos.credentialsFromProto(command.getAlterCredentials().getUpsertList());
        deletedMechanisms(command.getAlterCredentials());
        SecurityProtos.aclsFromProto(command.getAlterAcls().getAddList());
        SecurityProtos.aclsFromProto(command.getAlterAcls().getRemoveList());
        if (command.hasSetMode()) {
            SecurityProtos.fromProto(command.getSetMode().getMode());
        }
    }

    static List<ScramMechanism> deletedMechanisms(ChangeAccess.AlterCredentials change) {
        return change.getDeleteList().stream()
                .map(mechanism -> SecurityProtos.convert(mechanism, ScramMechanism.class))
                .toList();
    }

    /** Lists for an operator what was made in the mode {@code open}. */
    public static io.raftlog.protocol.v1.Unconfirmed unconfirmed(AccessImage image) {
        return io.raftlog.protocol.v1.Unconfirmed.newBuilder()
                .setRevision(image.revision())
                .addAllUsers(image.unconfirmed().users())
                .addAllAcls(SecurityProtos.aclsToProto(image.unconfirmed().acls()))
                .addAllQuotas(image.quotas().values().stream()
                        .filter(quota -> image.unconfirmed().quotas().contains(quota.entity()))
                        .map(SecurityProtos::toProto)
                        .toList())
                .build();
    }

    public static SnapshotAccess encode(AccessImage image) {
        var snapshot = SnapshotAccess.newBuilder()
                .setRevision(image.revision())
                .setMode(SecurityProtos.toProto(image.mode()))
                .addAllAcls(SecurityProtos.aclsToProto(image.acls()))
                .addAllUnconfirmedUsers(image.unconfirmed().users())
                .addAllUnconfirmedAcls(
                        SecurityProtos.aclsToProto(image.unconfirmed().acls()))
                .setHadUsers(image.hadUsers())
                .setSecret(ByteStrings.of(image.secret()));
        for (User user : image.users().values()) {
            snapshot.addUsers(SnapshotAccess.User.newBuilder()
                    .setName(user.name())
                    .addAllCredentials(SecurityProtos.credentialsToProto(user.credentials()))
                    .setSessionEpoch(user.sessionEpoch())
                    .setExternal(user.external())
                    .setCertificateTag(user.certificateTag()));
        }
        image.quotas().values().forEach(quota -> snapshot.addQuotas(SecurityProtos.toProto(quota)));
        image.unconfirmed().quotas().forEach(entity -> snapshot.addUnconfirmedQuotas(SecurityProtos.toProto(entity)));
        image.recentChanges().forEach(id -> snapshot.addRecentChanges(ByteStrings.of(id)));
        return snapshot.build();
    }

    public static AccessImage decode(SnapshotAccess snapshot) {
        var users = new TreeMap<String, User>();
        for (SnapshotAccess.User user : snapshot.getUsersList()) {
            users.put(
                    user.getName(),
                    new User(
                            user.getName(),
                            SecurityProtos.credentialsFromProto(user.getCredentialsList()),
                            user.getSessionEpoch(),
                            user.getExternal(),
                            user.getCertificateTag()));
        }
        var quotas = new TreeMap<QuotaEntity, Quota>();
        snapshot.getQuotasList().stream()
                .map(SecurityProtos::fromProto)
                .forEach(quota -> quotas.put(quota.entity(), quota));
        var unconfirmedQuotas = new TreeSet<QuotaEntity>();
        snapshot.getUnconfirmedQuotasList().forEach(entity -> unconfirmedQuotas.add(SecurityProtos.fromProto(entity)));
        return new AccessImage(
                snapshot.getRevision(),
                SecurityProtos.fromProto(snapshot.getMode()),
                users,
                new TreeSet<>(SecurityProtos.aclsFromProto(snapshot.getAclsList())),
                quotas,
                new Unconfirmed(
                        new TreeSet<>(snapshot.getUnconfirmedUsersList()),
                        new TreeSet<>(SecurityProtos.aclsFromProto(snapshot.getUnconfirmedAclsList())),
                        unconfirmedQuotas),
                snapshot.getHadUsers(),
                ByteStrings.uuid(snapshot.getSecret()),
                snapshot.getRecentChangesList().stream().map(ByteStrings::uuid).toList());
    }
}

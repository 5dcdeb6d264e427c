package io.raftlog.metadata;

import com.google.protobuf.ByteString;
import io.raftlog.metadata.access.AccessRules;
import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.Acl;
import io.raftlog.protocol.v1.QuotaEntity;
import io.raftlog.protocol.v1.ScramCredential;
import io.raftlog.protocol.v1.ScramCredential.Mechanism;
import io.raftlog.protocol.v1.SecurityMode;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Generates the log of users, ACLs, quotas and the security mode. */
final class AccessLogs {
    private static final List<String> ODD_NAMES =
            List.of("", "*", "ANONYMOUS", "a b", "a:b", "n".repeat(255), "n".repeat(256), "é".repeat(128), "a\nb");

    private final MetadataRecorder log;
    private final Random random;
    private long lastId;

    AccessLogs(MetadataRecorder log) {
        this.log = log;
        this.random = log.random;
    }

    void record() {
        for (int cluster = 0; cluster < 60; cluster++) {
            log.newCluster(2);
            lastId = 0;
            for (int i = 0; i < 50; i++) {
                lastId -= log.oneIn(20) ? 1 : 0; // A retry.
                log.apply(command(next().setUnchecked(log.oneIn(10))));
            }
        }
        log.newCluster(1);
        IntStream.concat(IntStream.rangeClosed(0, 0xa1), IntStream.rangeClosed(0x2026, 0x206b))
                .forEach(c -> log.apply(command(ChangeAccess.newBuilder().setDeleteUser("a" + (char) c))));

        IntFunction<ChangeAccess.Builder> user = i -> {
            ChangeAccess.Builder change = ChangeAccess.newBuilder();
            change.getCreateUserBuilder().setName("u" + i);
            return change;
        };
        fill(AccessRules.MAX_USERS, user);
        fill(AccessRules.MAX_QUOTAS, i -> {
            ChangeAccess.Builder change = ChangeAccess.newBuilder();
            change.getAlterQuotaBuilder()
                    .setProducerByteRate(1)
                    .getEntityBuilder()
                    .setUser("u" + i);
            return change;
        });
        fill(AccessRules.MAX_ACLS / AccessRules.MAX_ACLS_PER_CHANGE, i -> acls(i, AccessRules.MAX_ACLS_PER_CHANGE));
        log.apply(command(acls(-1, 1)));
        log.newCluster(1);
        log.apply(command(acls(0, AccessRules.MAX_ACLS_PER_CHANGE + 1)));

        // The third of these changes makes the cluster forget the id of the first one.
        lastId = 0;
        log.skipOver(IntStream.range(0, 1_022).mapToObj(i -> command(user.apply(i))));
        IntStream.range(1_022, 1_025).forEach(i -> log.apply(command(user.apply(i))));
        for (int id : List.of(2, 1)) {
            log.apply(Commands.changeAccess(new UUID(0, id), user.apply(-id)));
        }
    }

    /** Records the last change that a limit allows, and the next one. */
    private void fill(int limit, IntFunction<ChangeAccess.Builder> change) {
        log.newCluster(1);
        Command enforce = command(ChangeAccess.newBuilder()
                .setSetMode(ChangeAccess.SetMode.newBuilder()
                        .setMode(SecurityMode.ENFORCE)
                        .addNodesWithKeys(1)));
        log.apply(enforce);
        log.skipOver(IntStream.range(1, limit).mapToObj(i -> command(change.apply(i))));
        log.apply(command(change.apply(limit)));
        log.apply(command(change.apply(limit + 1)));
    }

    private static ChangeAccess.Builder acls(int user, int count) {
        ChangeAccess.Builder change = ChangeAccess.newBuilder();
        for (int i = 0; i < count; i++) {
            change.getAlterAclsBuilder()
                    .addAdd(SecurityProtos.toProto(
                            AccessCommands.reads("u" + user, io.raftlog.model.Acl.PermissionType.ALLOW, "t" + i)));
        }
        return change;
    }

    private Command command(ChangeAccess.Builder change) {
        return Commands.changeAccess(new UUID(0, ++lastId), change);
    }

    private ChangeAccess.Builder next() {
        ChangeAccess.Builder change = ChangeAccess.newBuilder();
        switch (random.nextInt(9)) {
            case 0, 1 ->
                change.getCreateUserBuilder()
                        .setName(name())
                        .addAllCredentials(some(this::credential))
                        .addAllAcls(some(this::acl))
                        .setOnlyAsFirst(log.oneIn(4))
                        .setExternal(log.oneIn(2))
                        .setCertificateTag(random.nextInt(3));
            case 2 -> {
                ChangeAccess.AlterUser.Builder alter = change.getAlterUserBuilder()
                        .setName(name())
                        .addAllCredentials(some(this::credential))
                        .setDisconnect(log.oneIn(2));
                if (log.oneIn(2)) {
                    alter.setExternal(log.oneIn(2)).setCertificateTag(random.nextInt(3));
                }
            }
            case 3, 4 ->
                change.getAlterCredentialsBuilder()
                        .setName(name())
                        .addAllUpsert(some(this::credential))
                        .addAllDelete(some(this::mechanism))
                        .setCertificateTag(random.nextInt(3));
            case 5 -> change.setDeleteUser(name());
            case 6 -> {
                Acl acl = log.image().access().acls().isEmpty()
                        ? acl()
                        : SecurityProtos.toProto(log.pick(log.image().access().acls()));
                change.getAlterAclsBuilder()
                        .addAllAdd(some(() -> log.oneIn(3) ? acl : acl()))
                        .addAllRemove(some(() -> log.oneIn(2) ? acl : acl()));
            }
            case 7 -> quota(change.getAlterQuotaBuilder());
            default ->
                change.getSetModeBuilder()
                        .setMode(SecurityMode.forNumber(random.nextInt(1, 4)))
                        .addAllNodesWithKeys(log.nodes(log.oneOf(1, 2, 2, 2)))
                        .setConfirmedRevision(log.image().access().revision() - random.nextInt(2));
        }
        return change;
    }

    private void quota(ChangeAccess.AlterQuota.Builder quota) {
        QuotaEntity.Builder entity = quota.getEntityBuilder();
        if (!log.oneIn(4)) {
            entity.setUser(log.oneIn(4) ? "" : name());
        }
        if (log.oneIn(3)) {
            entity.setClientId(log.oneIn(2) ? "" : name());
        }
        if (log.oneIn(2)) {
            quota.setProducerByteRate(log.oneOf(-1, 0, 0, 1, 1, 2));
        }
        if (log.oneIn(2)) {
            quota.setConsumerByteRate(log.oneOf(-1, 0, 0, 1, 1, 2));
        }
        if (log.oneIn(2)) {
            quota.putUnenforced(
                    log.oneOf("request_percentage", "request_percentage", "controller_mutation_rate", "other"),
                    log.oneOf(0.0, 0.0, 0.5, 200.0, -0.5, Double.NaN, Double.POSITIVE_INFINITY));
        }
    }

    private <T> List<T> some(Supplier<T> value) {
        return Stream.generate(value).limit(log.oneOf(0, 0, 1, 1, 1, 2)).toList();
    }

    private String name() {
        return log.oneIn(10) ? log.pick(ODD_NAMES) : log.oneOf("ann", "bob");
    }

    private Mechanism mechanism() {
        return log.oneOf(Mechanism.SCRAM_SHA_256, Mechanism.SCRAM_SHA_512);
    }

    private ScramCredential credential() {
        Mechanism mechanism = mechanism();
        int keyBytes = mechanism == Mechanism.SCRAM_SHA_256 ? 32 : 64;
        return ScramCredential.newBuilder()
                .setMechanism(mechanism)
                .setIterations(log.oneIn(15) ? log.oneOf(4_095, 16_385) : log.oneOf(4_096, 16_384))
                .setSalt(zeros(log.oneIn(15) ? log.oneOf(0, 129) : log.oneOf(1, 128)))
                .setStoredKey(zeros(log.oneIn(30) ? keyBytes + 1 : keyBytes))
                .setServerKey(zeros(log.oneIn(30) ? keyBytes - 1 : keyBytes))
                .build();
    }

    private static ByteString zeros(int length) {
        return ByteString.copyFrom(new byte[length]);
    }

    private Acl acl() {
        return Acl.newBuilder()
                .setPrincipal((log.oneIn(15) ? log.oneOf("", "Group:") : "User:") + name())
                .setHost(log.oneIn(4) ? name() : "*")
                .setOperationValue(random.nextInt(2, log.oneIn(10) ? 18 : 16))
                .setPermissionTypeValue(random.nextInt(2, 4))
                .setResourceTypeValue(random.nextInt(2, log.oneIn(10) ? 10 : 8))
                .setResourceName(log.oneIn(2) ? name() : "kafka-cluster")
                .setPatternTypeValue(random.nextInt(3, 5))
                .build();
    }
}

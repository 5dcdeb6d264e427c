package io.raftlog.protocol;

import com.google.protobuf.ByteString;
import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import io.raftlog.model.SecurityMode;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/**
 * Converts between the values of {@code io.raftlog.model} and the messages of {@code security.proto}. A conversion from
 * a message throws {@link IllegalArgumentException} if an enum field is unset or unknown.
 */
public final class SecurityProtos {
    private SecurityProtos() {}

    /** Returns the constant with the same name. The enums of the model and of the messages share their names. */
    public static <T extends Enum<T>> T convert(Enum<?> value, Class<T> type) {
        try {
            return Enum.valueOf(type, value.name());
        } catch (IllegalArgumentException e) {
            String words = type.getSimpleName().replaceAll("(?<=.)(?=[A-Z])", " ");
            throw new IllegalArgumentException("the " + words.toLowerCase(Locale.ROOT) + " is missing or unknown", e);
        }
    }

    public static io.raftlog.protocol.v1.SecurityMode toProto(SecurityMode mode) {
        return convert(mode, io.raftlog.protocol.v1.SecurityMode.class);
    }

    public static SecurityMode fromProto(io.raftlog.protocol.v1.SecurityMode mode) {
        return convert(mode, SecurityMode.class);
    }

    public static io.raftlog.protocol.v1.Acl toProto(Acl acl) {
        return io.raftlog.protocol.v1.Acl.newBuilder()
                .setPrincipal(acl.principal())
                .setHost(acl.host())
                .setOperation(convert(acl.operation(), io.raftlog.protocol.v1.Acl.Operation.class))
                .setPermissionType(convert(acl.permissionType(), io.raftlog.protocol.v1.Acl.PermissionType.class))
                .setResourceType(convert(acl.resourceType(), io.raftlog.protocol.v1.Acl.ResourceType.class))
                .setResourceName(acl.resourceName())
                .setPatternType(convert(acl.patternType(), io.raftlog.protocol.v1.Acl.PatternType.class))
                .build();
    }

    public static Acl fromProto(io.raftlog.protocol.v1.Acl acl) {
        return new Acl(
                acl.getPrincipal(),
                acl.getHost(),
                convert(acl.getOperation(), Acl.Operation.class),
                convert(acl.getPermissionType(), Acl.PermissionType.class),
                convert(acl.getResourceType(), Acl.ResourceType.class),
                acl.getResourceName(),
                convert(acl.getPatternType(), Acl.PatternType.class));
    }

    public static List<io.raftlog.protocol.v1.Acl> aclsToProto(Collection<Acl> acls) {
        return acls.stream().map(SecurityProtos::toProto).toList();
    }

    public static List<Acl> aclsFromProto(List<io.raftlog.protocol.v1.Acl> acls) {
        return acls.stream().map(SecurityProtos::fromProto).toList();
    }

    public static io.raftlog.protocol.v1.ScramCredential toProto(ScramCredential credential) {
        return io.raftlog.protocol.v1.ScramCredential.newBuilder()
                .setMechanism(convert(credential.mechanism(), io.raftlog.protocol.v1.ScramCredential.Mechanism.class))
                .setSalt(ByteString.copyFrom(credential.salt()))
                .setStoredKey(ByteString.copyFrom(credential.storedKey()))
                .setServerKey(ByteString.copyFrom(credential.serverKey()))
                .setIterations(credential.iterations())
                .build();
    }

    public static ScramCredential fromProto(io.raftlog.protocol.v1.ScramCredential credential) {
        return new ScramCredential(
                convert(credential.getMechanism(), ScramMechanism.class),
                credential.getSalt().toByteArray(),
                credential.getStoredKey().toByteArray(),
                credential.getServerKey().toByteArray(),
                credential.getIterations());
    }

    public static List<io.raftlog.protocol.v1.ScramCredential> credentialsToProto(
            Collection<ScramCredential> credentials) {
        return credentials.stream().map(SecurityProtos::toProto).toList();
    }

    public static List<ScramCredential> credentialsFromProto(List<io.raftlog.protocol.v1.ScramCredential> credentials) {
        return credentials.stream().map(SecurityProtos::fromProto).toList();
    }

    public static io.raftlog.protocol.v1.QuotaEntity toProto(QuotaEntity entity) {
        var message = io.raftlog.protocol.v1.QuotaEntity.newBuilder();
        if (entity.user() != null) {
            message.setUser(entity.user());
        }
        if (entity.clientId() != null) {
            message.setClientId(entity.clientId());
        }
        return message.build();
    }

    public static QuotaEntity fromProto(io.raftlog.protocol.v1.QuotaEntity entity) {
        return new QuotaEntity(
                entity.hasUser() ? entity.getUser() : null, entity.hasClientId() ? entity.getClientId() : null);
    }

    public static io.raftlog.protocol.v1.Quota toProto(Quota quota) {
        return io.raftlog.protocol.v1.Quota.newBuilder()
                .setEntity(toProto(quota.entity()))
                .setProducerByteRate(quota.producerByteRate())
                .setConsumerByteRate(quota.consumerByteRate())
                .putAllUnenforced(quota.unenforced())
                .build();
    }

    public static Quota fromProto(io.raftlog.protocol.v1.Quota quota) {
        return new Quota(
                fromProto(quota.getEntity()),
                quota.getProducerByteRate(),
                quota.getConsumerByteRate(),
                quota.getUnenforcedMap());
    }
}

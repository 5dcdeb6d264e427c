package io.raftlog.tools.kafka;

import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.mirror.AccessCopy;
import io.raftlog.tools.mirror.AccessSync;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.jspecify.annotations.Nullable;

/** Reads the ACLs and quotas of a {@link KafkaSource}. */
public final class KafkaAccess {
    private static final String PRODUCER_RATE = "producer_byte_rate";
    private static final String CONSUMER_RATE = "consumer_byte_rate";

    private KafkaAccess() {}

    /** @param notes gets the quotas that raftlog does not have */
    public static AccessSync.Access of(KafkaSource source, Consumer<String> notes) throws InterruptedException {
        Admin admin = source.admin();
        Optional<List<Acl>> acls = source.awaitUnless(
                        admin.describeAcls(AclBindingFilter.ANY).values(), Set.of(SecurityDisabledException.class))
                .map(all -> all.stream().map(KafkaAccess::aclOf).sorted().toList());
        Set<Class<? extends Exception>> tooOld = Set.of(UnsupportedVersionException.class);
        List<Quota> quotas = new ArrayList<>();
        source.awaitUnless(admin.describeClientQuotas(ClientQuotaFilter.all()).entities(), tooOld)
                .orElse(Map.of())
                .forEach((entity, values) -> {
                    if (entity.entries().containsKey(ClientQuotaEntity.IP)) {
                        notes.accept("the quota of the address "
                                + entity.entries().get(ClientQuotaEntity.IP) + " is left out: raftlog has none");
                    } else {
                        quotas.add(quotaOf(entity, values));
                    }
                });
        quotas.sort(Comparator.comparing(Quota::entity));
        Set<String> logins = new TreeSet<>(
                source.awaitUnless(admin.describeUserScramCredentials().users(), tooOld)
                        .orElse(List.of()));
        acls.orElse(List.of()).stream()
                .filter(acl -> acl.principal().startsWith(Acl.USER_PREFIX))
                .map(acl -> Acl.shortName(acl.principal()))
                .filter(name -> Names.isName(name) && !name.equals("ANONYMOUS"))
                .forEach(logins::add);
        return new AccessSync.Access(
                new AccessCopy(SecurityMode.ENFORCE, List.of(), acls.orElse(List.of()), quotas),
                acls.isPresent(),
                /* hasUsers= */ false,
                logins);
    }

    private static Acl aclOf(AclBinding acl) {
        return new Acl(
                acl.entry().principal(),
                acl.entry().host(),
                Acl.Operation.valueOf(acl.entry().operation().name()),
                Acl.PermissionType.valueOf(acl.entry().permissionType().name()),
                Acl.ResourceType.valueOf(acl.pattern().resourceType().name()),
                acl.pattern().name(),
                Acl.PatternType.valueOf(acl.pattern().patternType().name()));
    }

    private static Quota quotaOf(ClientQuotaEntity entity, Map<String, Double> values) {
        Map<String, Double> unenforced = new HashMap<>(values);
        unenforced.keySet().retainAll(Quota.UNENFORCED_KEYS);
        return new Quota(
                new QuotaEntity(partOf(entity, ClientQuotaEntity.USER), partOf(entity, ClientQuotaEntity.CLIENT_ID)),
                Math.round(values.getOrDefault(PRODUCER_RATE, 0.0)),
                Math.round(values.getOrDefault(CONSUMER_RATE, 0.0)),
                unenforced);
    }

    private static @Nullable String partOf(ClientQuotaEntity entity, String type) {
        return entity.entries().containsKey(type)
                ? Objects.requireNonNullElse(entity.entries().get(type), QuotaEntity.DEFAULT)
                : null;
    }
}

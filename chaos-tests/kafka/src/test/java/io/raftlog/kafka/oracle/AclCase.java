package io.raftlog.kafka.oracle;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * A request, and the permissions that it needs.
 *
 * @param shows for a list, a name that it shows only with all the permissions; null for a request that is refused
 *     without them
 * @param error the error that the request always gets, or {@code NONE} if it is to succeed; null if that depends on
 *     more than the permissions
 * @param connection returns the connection for one request
 */
record AclCase(
        String name,
        List<Need> needs,
        Function<SecuredBroker, ApiMessage> request,
        String shows,
        Errors error,
        Function<SecuredBroker, Connection> connection,
        int firstVersion,
        int lastVersion) {
    /** An operation on a resource. */
    record Need(AclOperation operation, ResourceType type, String name) {
        AclBinding allow(String user) {
            return new AclBinding(
                    new ResourcePattern(type, name, PatternType.LITERAL),
                    new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
        }

        @Override
        public String toString() {
            return operation + " " + type + " " + name;
        }
    }

    static AclCase sending(Function<SecuredBroker, ApiMessage> request, Need... needs) {
        return new AclCase("", List.of(needs), request, null, null, broker -> broker.user, 0, Short.MAX_VALUE);
    }

    AclCase named(String variant) {
        return new AclCase(variant, needs, request, shows, error, connection, firstVersion, lastVersion);
    }

    AclCase shows(String resource) {
        return new AclCase(
                name + " showing " + resource, needs, request, resource, error, connection, firstVersion, lastVersion);
    }

    AclCase gets(Errors always) {
        return new AclCase(name, needs, request, shows, always, connection, firstVersion, lastVersion);
    }

    AclCase on(Function<SecuredBroker, Connection> other) {
        return new AclCase(name, needs, request, shows, error, other, firstVersion, lastVersion);
    }

    AclCase versions(int first, int last) {
        return new AclCase(name, needs, request, shows, error, connection, first, last);
    }

    AclCase from(int first) {
        return versions(first, lastVersion);
    }

    List<Integer> versionsOf(ApiKeys api) {
        return IntStream.rangeClosed(
                        Math.max(firstVersion, api.oldestVersion()), Math.min(lastVersion, api.latestVersion(false)))
                .boxed()
                .toList();
    }

    /**
     * Returns the permissions without one of them. Describe takes the place of a stronger operation, to show that it is
     * not enough.
     */
    List<Need> without(Need missing) {
        List<Need> rest = new ArrayList<>(needs);
        rest.remove(missing);
        if (missing.operation() != AclOperation.DESCRIBE) {
            rest.add(new Need(AclOperation.DESCRIBE, missing.type(), missing.name()));
        }
        return rest;
    }
}

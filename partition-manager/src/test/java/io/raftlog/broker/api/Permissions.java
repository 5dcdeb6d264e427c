package io.raftlog.broker.api;

import io.raftlog.broker.access.Permission;
import java.util.List;
import java.util.stream.Collectors;

/** Prints permissions for the tables in tests. */
public final class Permissions {
    private Permissions() {}

    /** Formats permissions, for example as {@code READ Group(billing), READ Topic(orders)}. Topic ids are omitted. */
    public static String text(List<Permission> permissions) {
        return permissions.isEmpty()
                ? "nothing"
                : permissions.stream()
                        .map(permission -> permission.operation() + " "
                                + permission
                                        .resource()
                                        .toString()
                                        .replaceAll("^TopicId.*", "TopicId")
                                        .replace("[]", "")
                                        .replaceAll("\\[\\w+=(.*)]", "($1)"))
                        .distinct()
                        .collect(Collectors.joining(", "));
    }
}

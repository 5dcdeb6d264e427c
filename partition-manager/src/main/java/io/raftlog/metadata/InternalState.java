package io.raftlog.metadata;

import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.MirrorReport;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The topics, groups and topic settings that belong to the cluster, and not to its users. They decide which ACLs a mirror removes, what a
 * promotion cuts, and what health reports. So no wildcard or prefix gives access to them.
 */
public final class InternalState {
    /** Whoever may write this topic may also change the {@link #TOPIC_CONFIGS}, and the records of mirrored topics. */
    public static final String MIRROR_TOPIC = "__raftlog_mirror";

    public static final Set<String> TOPIC_CONFIGS = Set.of(TopicConfigs.MIRROR_SOURCE, TopicConfigs.MIRROR_PROMOTED);

    /** The mark of a cluster's topic never matches, because it has the id in Base64. */
    private static final Pattern RESTORE_MARK = Pattern.compile(
            "(backup-[^/]+-\\d{10,}|tiered-\\d+-\\p{XDigit}+)/\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private InternalState() {}

    public static boolean isTopic(String name) {
        return name.equals(MIRROR_TOPIC);
    }

    public static boolean contains(ResourceType type, String name) {
        return (type == ResourceType.TOPIC && isTopic(name))
                || (type == ResourceType.GROUP && name.equals(MirrorReport.GROUP));
    }

    /** Whether a {@code mirror.source} is that of a restore. It affects only its own topic, so the topic's owner may use it. */
    public static boolean isRestoreMark(String mark) {
        return RESTORE_MARK.matcher(mark).matches();
    }
}

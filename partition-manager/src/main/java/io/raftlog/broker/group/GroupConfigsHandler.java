package io.raftlog.broker.group;

import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.protocol.Refusal;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and sets the settings of groups, for backups. They are in the metadata, so any node answers.
 *
 * <p>Thread-safe.
 */
public final class GroupConfigsHandler {
    /** The node's bounds for the settings of groups. */
    public interface Rules {
        /** Why these cannot be the settings of a single group; empty if they can. */
        Optional<Refusal> check(Map<String, String> groupConfigs);

        /** How many groups may have settings. */
        int maxGroups();
    }

    private final CoordinatorAccess access;
    private final Rules rules;

    GroupConfigsHandler(CoordinatorAccess access, Rules rules) {
        this.access = access;
        this.rules = rules;
    }

    /** An image with every setting that was acknowledged before this call. */
    public CompletableFuture<Answer<MetadataImage>> list() {
        return access.ask(coordinator -> access.metadata().freshImage());
    }

    /** Keeps the group's other settings, and checks the new ones together with them. */
    public CompletableFuture<Answer<MetadataImage>> set(String groupId, Map<String, String> configs) {
        return access.ask(
                groupId,
                coordinator -> access.metadata().freshImage().thenCompose(answer -> {
                    if (!(answer instanceof Answer.Given<MetadataImage> image)) {
                        return CompletableFuture.completedFuture(answer);
                    }
                    Map<String, String> after =
                            new HashMap<>(image.value().groupConfigs().of(groupId));
                    after.putAll(configs);
                    return rules.check(after)
                            .map(refusal -> CompletableFuture.completedFuture(Answer.<MetadataImage>refused(refusal)))
                            .orElseGet(() -> access.metadata()
                                    .change(Commands.alterGroupConfigs(groupId, configs, Set.of(), rules.maxGroups())));
                }));
    }
}

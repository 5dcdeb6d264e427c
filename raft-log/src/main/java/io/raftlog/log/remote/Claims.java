package io.raftlog.log.remote;

import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableSetMultimap;
import com.google.common.collect.Maps;
import io.raftlog.model.PartitionId;
import io.raftlog.objectstore.ObjectStore;
import io.raftlog.partition.v1.StoredClaim;
import io.raftlog.protocol.ByteStrings;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The claims in a bucket at one moment. A claim says from which offset on a node needs each partition, and in which term, and lasts for a fixed time. Each node keeps
 * writing new ones. An object is deleted only if no claim needs it.
 *
 * <p>This one rule delays deletions, and protects those whom the deleting node cannot know: a cluster that it is a clone of, nodes that it was
 * recovered without, and a restore. Only the clock of the store is used.
 *
 * <p>Immutable.
 */
public final class Claims {
    private static final String PREFIX = "claims/";
    private static final Pattern KEY = Pattern.compile(PREFIX + "([0-9a-f-]{36})-(\\d{1,15})-[0-9a-f]{16}");

    private record Claim(String key, UUID claimant, Instant written, Duration lifetime) {}

    /**
     * What is needed of one partition.
     *
     * @param offset the first offset, inclusive
     * @param term that of the manifests; {@link #ALL_TERMS} for all
     */
    public record Need(long offset, long term) {
        public static final long ALL_TERMS = 0;
    }

    /**
     * What the live claims leave to be deleted.
     *
     * @param needs a partition that no claim names is needed whole
     * @param obsolete a manifest that was written later may be of a term that its node has not claimed yet
     */
    public record Needs(ImmutableSetMultimap<PartitionId, Need> needs, Instant obsolete) {
        public static final Needs EVERYTHING = new Needs(ImmutableSetMultimap.of(), Instant.MIN);

        long firstOffset(PartitionId id) {
            return needs.get(id).stream().mapToLong(Need::offset).min().orElse(0);
        }

        boolean includes(PartitionId id, RemoteLog.ManifestObject manifest) {
            return !needs.containsKey(id)
                    || !manifest.written().isBefore(obsolete)
                    || needs.get(id).stream()
                            .anyMatch(need -> need.term() == Need.ALL_TERMS || need.term() == manifest.term());
        }

        public boolean includesTopic(UUID topicId) {
            return equals(EVERYTHING)
                    || needs.keySet().stream().anyMatch(id -> id.topicId().equals(topicId));
        }
    }

    private final ObjectStore store;
    private final List<Claim> claims;

    private Claims(ObjectStore store, List<Claim> claims) {
        this.store = store;
        this.claims = claims;
    }

    /**
     * Claims partitions with all their manifests. Returns the key of the claim. Blocks.
     *
     * @param starts the first offset that is needed of each partition
     */
    public static String write(ObjectStore store, UUID claimant, Duration lifetime, Map<PartitionId, Long> starts)
            throws IOException {
        return writeNeeds(
                store, claimant, lifetime, Maps.transformValues(starts, start -> new Need(start, Need.ALL_TERMS)));
    }

    /** Writes a claim, and returns its key. Blocks. */
    public static String writeNeeds(ObjectStore store, UUID claimant, Duration lifetime, Map<PartitionId, Need> needs)
            throws IOException {
        var claim = StoredClaim.newBuilder();
        needs.forEach((id, need) -> claim.addPartitionsBuilder()
                .setId(ByteStrings.of(id.asUuid()))
                .setLogStartOffset(need.offset())
                .setTerm(need.term()));
        String key = String.format(
                Locale.ROOT,
                "%s%s-%d-%016x",
                PREFIX,
                claimant,
                lifetime.toMillis(),
                ThreadLocalRandom.current().nextLong());
        FramedObjects.write(store, key, claim.build());
        return key;
    }

    /** Lists the claims, without reading them. Blocks. */
    public static Claims list(ObjectStore store) throws IOException {
        List<Claim> claims = new ArrayList<>();
        store.forEach(PREFIX, (key, object) -> {
            Matcher name = KEY.matcher(key);
            if (name.matches()) {
                claims.add(new Claim(
                        key,
                        UUID.fromString(name.group(1)),
                        object.modified(),
                        Duration.ofMillis(Long.parseLong(name.group(2)))));
            }
        });
        return new Claims(store, claims);
    }

    public Set<UUID> claimants() {
        return claims.stream().map(Claim::claimant).collect(Collectors.toSet());
    }

    /** When a claim was written; empty if it is not in the bucket. */
    public Optional<Instant> writtenAt(String key) {
        return claims.stream()
                .filter(claim -> claim.key().equals(key))
                .map(Claim::written)
                .findAny();
    }

    /**
     * Whether a claimant was at work a while ago. After a long outage of the bucket all claims have lapsed, and the first to return must not
     * conclude that the others need nothing.
     */
    public boolean hasClaimOlderThan(UUID claimant, Duration age, Instant now) {
        return claims.stream()
                .anyMatch(claim -> claim.claimant().equals(claimant)
                        && isLive(claim, now)
                        && !claim.written().plus(age).isAfter(now));
    }

    private static boolean isLive(Claim claim, Instant now) {
        return !claim.written().plus(claim.lifetime()).isBefore(now);
    }

    /**
     * Reads the live claims, and deletes those that have lapsed. Blocks.
     *
     * @param now by the clock of the store; an earlier time only keeps more
     * @throws DamagedObjectException if a claim is damaged, so that it is unknown what it needs
     */
    public Needs collect(Instant now) throws IOException {
        var needs = ImmutableSetMultimap.<PartitionId, Need>builder();
        Duration longest = Duration.ZERO;
        for (Claim claim : claims) {
            if (isLive(claim, now)) {
                longest = Comparators.max(longest, claim.lifetime());
                FramedObjects.read(store, claim.key(), StoredClaim.parser()).stream()
                        .flatMap(stored -> stored.getPartitionsList().stream())
                        .forEach(each -> needs.put(
                                PartitionId.fromUuid(ByteStrings.uuid(each.getId())),
                                new Need(each.getLogStartOffset(), each.getTerm())));
            } else {
                store.delete(claim.key());
            }
        }
        return new Needs(needs.build(), now.minus(longest));
    }
}

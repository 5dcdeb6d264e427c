package io.raftlog.log.remote;

import io.raftlog.model.PartitionId;
import io.raftlog.objectstore.ObjectStore;
import io.raftlog.partition.v1.StoredClaim;
import io.raftlog.protocol.ByteStrings;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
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
 * The claims in a bucket at one moment. A claim says from which offset on a node needs each partition, and lasts for a fixed time. Each node keeps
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

    private final ObjectStore store;
    private final List<Claim> claims;

    private Claims(ObjectStore store, List<Claim> claims) {
        this.store = store;
        this.claims = claims;
    }

    /**
     * Writes a claim, and returns its key. Blocks.
     *
     * @param starts the first offset that is needed of each partition
     */
    public static String write(ObjectStore store, UUID claimant, Duration lifetime, Map<PartitionId, Long> starts)
            throws IOException {
        var claim = StoredClaim.newBuilder();
        starts.forEach((id, start) ->
                claim.addPartitionsBuilder().setId(ByteStrings.of(id.asUuid())).setLogStartOffset(start));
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
     * Returns the lowest offset that a claim needs of each partition, and deletes the claims that have lapsed. Blocks.
     *
     * @param now by the clock of the store
     * @throws DamagedObjectException if a claim is damaged, so that it is unknown what it needs
     */
    public Map<PartitionId, Long> collect(Instant now) throws IOException {
        Map<PartitionId, Long> starts = new HashMap<>();
        for (Claim claim : claims) {
            if (isLive(claim, now)) {
                FramedObjects.read(store, claim.key(), StoredClaim.parser()).stream()
                        .flatMap(stored -> stored.getPartitionsList().stream())
                        .forEach(each -> starts.merge(
                                PartitionId.fromUuid(ByteStrings.uuid(each.getId())),
                                each.getLogStartOffset(),
                                Math::min));
            } else {
                store.delete(claim.key());
            }
        }
        return starts;
    }
}

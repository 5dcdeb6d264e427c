package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.metadata.access.AccessImage;
import io.raftlog.metadata.access.User;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.Recover;
import io.raftlog.model.Acl;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import io.raftlog.raft.EntryPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Compares the stored users and ACLs with a model of plain sets, under random changes, late retries, recoveries and
 * snapshots. Every image that a reader could get is compared, so an ACL that denies cannot be missing for a moment
 * (CVE-2024-27309).
 */
class AccessProperties {
    private static final int STEPS = 40;
    private static final List<String> USERS = List.of("shop", "shop2", "billing");

    private record Model(Map<String, List<ScramCredential>> users, Set<Acl> acls) {
        Model copy() {
            return new Model(new HashMap<>(users), new HashSet<>(acls));
        }
    }

    @Property(tries = 30)
    void everyImageOfEveryReplicaHasWhatTheModelHas(@ForAll long seed) {
        var random = new Random(seed);
        var commands = new AccessCommands();
        MetadataFixture leader = new MetadataFixture().nodes(3);
        var model = new Model(new HashMap<>(), new HashSet<>());
        List<MetadataImage> images = new ArrayList<>(List.of(leader.state.image()));
        List<Model> models = new ArrayList<>(List.of(model.copy()));
        List<Command> log = new ArrayList<>();
        List<Command> accepted = new ArrayList<>();
        for (int step = 0; step < STEPS; step++) {
            Command command = !accepted.isEmpty() && random.nextInt(5) == 0
                    ? pick(accepted, random)
                    : change(commands, model, leader.state.image(), random);
            if (leader.apply(command) instanceof MetadataReply.Done && command.hasAccess()) {
                accepted.add(command);
            }
            log.add(command);
            images.add(leader.state.image());
            models.add(model.copy());
        }

        // The comparison comes last, because a later command must not change an image that was handed out.
        for (int i = 0; i < images.size(); i++) {
            assertThat(modelOf(images.get(i).access()))
                    .as("after %d commands", i)
                    .isEqualTo(models.get(i));
        }
        var replica = new MetadataState(images.get(0));
        for (int i = 0; i < log.size(); i++) {
            if (random.nextInt(4) == 0) {
                var snapshot = new MetadataSnapshot(new EntryPosition(1, i), replica.image(), GroupLogImage.EMPTY);
                replica = new MetadataState(MetadataSnapshotCodec.decode(MetadataSnapshotCodec.encode(snapshot)));
            }
            replica.apply(MetadataCodec.decodeCommand(MetadataCodec.encodeCommand(log.get(i), Format.NEWEST_LEVEL)));
            assertThat(replica.image()).isEqualTo(images.get(i + 1));
        }
    }

    /** Returns a random command, and applies it to the model. */
    private static Command change(AccessCommands commands, Model model, MetadataImage image, Random random) {
        String user = pick(USERS, random);
        List<ScramCredential> password =
                List.of(AccessCommands.credential(ScramMechanism.SCRAM_SHA_256, "p" + random.nextInt(9)));
        List<Acl> add = acls(random);
        return switch (random.nextInt(8)) {
            case 0, 1 -> {
                if (model.users().putIfAbsent(user, password) == null) {
                    model.acls().addAll(add);
                }
                yield commands.createUser(user, password, add);
            }
            case 2 -> {
                if (model.users().remove(user) != null) {
                    model.acls().removeIf(acl -> acl.principal().equals("User:" + user) && !acl.denies());
                }
                yield commands.deleteUser(user);
            }
            case 3 -> {
                model.users().replace(user, password);
                yield commands.alterUser(user, password, random.nextBoolean());
            }
            case 4 -> commands.limitWrites(new QuotaEntity(user, null), random.nextInt(3));
            case 5 ->
                Commands.recover(Recover.newBuilder()
                        .setVersion(image.version())
                        .setMetadataLost(true)
                        .build());
            default -> {
                List<Acl> remove = acls(random);
                remove.forEach(model.acls()::remove);
                model.acls().addAll(add);
                yield commands.alterAcls(add, remove);
            }
        };
    }

    private static List<Acl> acls(Random random) {
        return Stream.generate(() -> new Acl(
                        "User:" + (random.nextInt(4) == 0 ? "*" : pick(USERS, random)),
                        pick(List.of("*", "10.0.0.1"), random),
                        pick(List.of(Acl.Operation.READ, Acl.Operation.ALL), random),
                        pick(List.of(Acl.PermissionType.values()), random),
                        pick(List.of(Acl.ResourceType.TOPIC, Acl.ResourceType.GROUP), random),
                        "orders",
                        pick(List.of(Acl.PatternType.values()), random)))
                .limit(random.nextInt(8))
                .toList();
    }

    private static Model modelOf(AccessImage access) {
        Map<String, List<ScramCredential>> users = new HashMap<>();
        for (User user : access.users().values()) {
            users.put(user.name(), user.credentials());
        }
        return new Model(users, new HashSet<>(access.acls()));
    }

    private static <T> T pick(List<T> values, Random random) {
        return values.get(random.nextInt(values.size()));
    }
}

package io.raftlog.metadata;

import static io.raftlog.metadata.AccessCommands.credential;
import static io.raftlog.metadata.AccessCommands.reads;
import static io.raftlog.metadata.AccessCommands.unchecked;
import static io.raftlog.model.Acl.PermissionType.ALLOW;
import static io.raftlog.model.Acl.PermissionType.DENY;
import static io.raftlog.model.ScramMechanism.SCRAM_SHA_256;
import static io.raftlog.model.ScramMechanism.SCRAM_SHA_512;
import static io.raftlog.model.SecurityMode.ENFORCE;
import static io.raftlog.model.SecurityMode.OBSERVE;
import static io.raftlog.model.SecurityMode.OPEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.format.Format;
import io.raftlog.metadata.access.AccessImage;
import io.raftlog.metadata.access.AccessRules;
import io.raftlog.metadata.access.User;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.Acl;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.ScramCredential.Mechanism;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AccessTest {
    private static final ScramCredential SHORT = credential(SCRAM_SHA_256, "first");
    private static final ScramCredential LONG = credential(SCRAM_SHA_512, "first");
    private static final Acl ALLOWED = reads("shop", ALLOW, "orders");
    private static final Acl DENIED = reads("shop", DENY, "payroll");
    private static final QuotaEntity SHOP = new QuotaEntity("shop", null);

    private final AccessCommands commands = new AccessCommands();
    private final MetadataFixture metadata = new MetadataFixture().nodes(2);

    @Test
    void aUserIsCreatedWithAllItsAclsOrNotAtAll() {
        assertRefused(
                commands.createUser("shop", List.of(LONG), List.of(ALLOWED, reads("shop", ALLOW, ""))),
                ErrorCode.INVALID_REQUEST);

        createShop();

        assertThat(access().aclsOf("shop")).containsExactly(ALLOWED, DENIED);
        assertRefused(commands.createUser("shop", List.of(), List.of()), ErrorCode.USER_EXISTS);
    }

    @Test
    void deletingAUserKeepsTheAclsThatDenyItAndThoseOfOthers() {
        createShop();
        Acl everybody = reads("*", ALLOW, "*");
        metadata.accept(commands.alterAcls(List.of(everybody), List.of()));

        metadata.accept(commands.deleteUser("shop"));

        assertThat(access().users()).isEmpty();
        assertThat(access().acls()).containsExactlyInAnyOrder(everybody, DENIED);
        assertRefused(commands.deleteUser("shop"), ErrorCode.UNKNOWN_USER);
    }

    @Test
    void sessionsOutliveANewPasswordButNeitherADisconnectNorANewUserOfTheSameName() {
        createShop();
        long first = shop().sessionEpoch();
        ScramCredential next = credential(SCRAM_SHA_512, "next");

        metadata.accept(commands.alterUser("shop", List.of(next), false));
        assertThat(shop()).isEqualTo(new User("shop", List.of(next), first, false, 0));

        metadata.accept(commands.alterUser("shop", List.of(), true));
        long second = shop().sessionEpoch();
        assertThat(second).isGreaterThan(first);
        assertThat(shop().credentials()).containsExactly(next);

        metadata.accept(commands.deleteUser("shop"));
        createShop();
        assertThat(shop().sessionEpoch()).isGreaterThan(second);
    }

    @Test
    void kafkasUserExistsFromItsFirstCredentialToItsLast() {
        metadata.accept(commands.alterAcls(List.of(ALLOWED), List.of()));
        metadata.accept(commands.alterCredentials("shop", List.of(LONG)));
        assertRefused(commands.alterCredentials("shop", List.of(), Mechanism.SCRAM_SHA_256), ErrorCode.UNKNOWN_USER);
        metadata.accept(commands.alterCredentials("shop", List.of(SHORT)));
        assertThat(shop().credentials()).containsExactly(SHORT, LONG);

        metadata.accept(commands.alterCredentials("shop", List.of(), Mechanism.SCRAM_SHA_256, Mechanism.SCRAM_SHA_512));

        assertThat(access().users()).isEmpty();
        assertThat(access().acls()).containsExactly(ALLOWED);
    }

    @Test
    void aLateRetryDoesNotBringBackWhatWasDeleted() {
        Command create = commands.createUser("shop", List.of(LONG), List.of(ALLOWED));
        metadata.accept(create);
        metadata.acceptWithoutEffect(create);
        metadata.accept(commands.deleteUser("shop"));

        metadata.acceptWithoutEffect(create);
    }

    @Test
    void theFirstAdminIsNotCreatedAgainAfterItWasDeleted() {
        metadata.accept(commands.createFirstUser("admin"));
        metadata.accept(commands.deleteUser("admin"));

        metadata.acceptWithoutEffect(commands.createFirstUser("admin"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "*", "ANONYMOUS", "a\nb", "a\0", "\033[2J", "a\u202eb"})
    void aUserNameThatCouldPassForAnotherIsRefused(String name) {
        assertRefused(commands.createUser(name, List.of(), List.of()), ErrorCode.INVALID_CREDENTIAL);
        assertRefused(commands.alterCredentials(name, List.of(LONG)), ErrorCode.INVALID_CREDENTIAL);
    }

    @Test
    void invalidValuesAreRefusedByTheRulesAndByTheLeaderThatGetsThemForwarded() {

        byte[] key = LONG.storedKey();
        List<Command> invalid = List.of(
                commands.createUser("x".repeat(256), List.of(), List.of()),
                commands.createUser("shop", List.of(LONG, LONG), List.of()),
                commands.alterCredentials("shop", List.of(new ScramCredential(SCRAM_SHA_512, key, key, key, 4_095))),
                commands.alterCredentials("shop", List.of(new ScramCredential(SCRAM_SHA_512, key, key, key, 16_385))),
                commands.alterCredentials("shop", List.of(new ScramCredential(SCRAM_SHA_256, key, key, key, 4_096))),
                commands.alterCredentials(
                        "shop", List.of(new ScramCredential(SCRAM_SHA_512, new byte[0], key, key, 4_096))),
                commands.alterCredentials("shop", List.of()),
                commands.alterAcls(List.of(reads("shop\r", ALLOW, "orders")), List.of()),
                commands.alterAcls(List.of(reads("shop", DENY, "é".repeat(128))), List.of()),
                commands.alterAcls(acls(0, AccessRules.MAX_ACLS_PER_CHANGE + 1), List.of()),
                commands.limitWrites(SHOP, -1),
                commands.limitWrites(new QuotaEntity(null, null), 1),
                commands.limitWrites(new QuotaEntity(null, "a\n"), 1));

        forward(commands.limitWrites(SHOP, 1));
        for (Command command : invalid) {
            String reason = metadata.refuse(command).message();
            assertThatThrownBy(() -> forward(command)).hasMessage(reason);
        }
    }

    @Test
    void aFullClusterRefusesAnotherAclUntilOneIsRemoved() {
        int next = 0;
        while (access().acls().size() < AccessRules.MAX_ACLS) {
            metadata.accept(commands.alterAcls(acls(next, AccessRules.MAX_ACLS_PER_CHANGE), List.of()));
            next += AccessRules.MAX_ACLS_PER_CHANGE;
        }

        assertRefused(commands.alterAcls(List.of(DENIED), List.of()), ErrorCode.LIMIT_EXCEEDED);
        metadata.accept(commands.alterAcls(List.of(DENIED), acls(0, 1)));
    }

    @Test
    void aQuotaKeepsTheRateThatAChangeDoesNotNameAndEndsWithItsLastRate() {
        metadata.accept(commands.limitWrites(SHOP, 100));
        metadata.accept(commands.limitReads(SHOP, 200));
        metadata.accept(commands.limitWrites(SHOP, 0));
        assertThat(access().quotas().values()).containsExactly(new Quota(SHOP, 0, 200));

        metadata.accept(commands.limitReads(SHOP, 0));

        assertThat(access().quotas()).isEmpty();
    }

    @Test
    void theModeOpenEndsOnlyWhenEveryNodeHasKeys() {
        assertThat(metadata.refuse(commands.setMode(OBSERVE, 0, 1)).message()).startsWith("nodes [2] have no keys");

        metadata.accept(commands.setMode(OBSERVE, 0, 1, 2));
        metadata.accept(commands.setMode(ENFORCE, 0));

        assertThat(access().mode()).isEqualTo(ENFORCE);
    }

    @Test
    void aConfirmationCoversOnlyTheListThatTheOperatorHasSeen() {
        createShop();
        long seen = access().revision();
        metadata.accept(commands.alterAcls(List.of(reads("mallory", ALLOW, "*")), List.of()));

        assertRefused(commands.setMode(OBSERVE, seen, 1, 2), ErrorCode.MODE_CHANGE_REFUSED);
        assertRefused(commands.setMode(ENFORCE, seen, 1, 2), ErrorCode.MODE_CHANGE_REFUSED);
        metadata.accept(commands.setMode(OBSERVE, access().revision(), 1, 2));
    }

    @Test
    void onlyWhatWasMadeOrChangedSinceTheClusterIsOpenIsUnconfirmed() {
        createShop();
        metadata.accept(commands.setMode(OBSERVE, access().revision(), 1, 2));
        metadata.accept(commands.createUser("billing", List.of(), List.of()));
        metadata.accept(commands.setMode(OPEN, 0));
        assertThat(access().unconfirmed().isEmpty()).isTrue();
        Acl added = reads("shop", ALLOW, "payments");

        metadata.accept(commands.alterUser("shop", List.of(SHORT), false));
        metadata.accept(commands.alterAcls(List.of(ALLOWED, added), List.of()));
        metadata.accept(commands.limitWrites(SHOP, 1));

        assertThat(access().unconfirmed().users()).containsExactly("shop");
        assertThat(access().unconfirmed().acls()).containsExactly(added);
        assertThat(access().unconfirmed().quotas()).containsExactly(SHOP);
    }

    @Test
    void aChangeThatWasAdmittedInTheModeOpenDoesNotSlipPastItsEnd() {
        Command late = unchecked(commands.alterAcls(List.of(reads("mallory", ALLOW, "*")), List.of()));
        metadata.accept(commands.setMode(OBSERVE, 0, 1, 2));

        assertThat(metadata.apply(late)).isInstanceOf(MetadataReply.Refused.class);
        assertThat(access().acls()).isEmpty();
    }

    @Test
    void theFirstNodeToRegisterDecidesWhetherTheClusterStartsEnforcing() {
        metadata.accept(Commands.startsEnforcing(MetadataFixture.registration(3, 9403)));
        assertThat(access().mode()).isEqualTo(OPEN);

        var founded = new MetadataFixture();
        founded.accept(Commands.startsEnforcing(MetadataFixture.registration(1, 9401)));

        assertThat(founded.state.image().access().mode()).isEqualTo(ENFORCE);
    }

    @Test
    void aDecoyNeverChangesButDiffersByNameMechanismAndCluster() {
        createShop();
        ScramCredential decoy = access().credentialOrDecoy("nobody", SCRAM_SHA_512);
        var other = new MetadataFixture();
        other.accept(commands.createUser("shop", List.of(), List.of()));

        metadata.accept(commands.createUser("billing", List.of(), List.of()));

        assertThat(access().credentialOrDecoy("nobody", SCRAM_SHA_512)).isEqualTo(decoy);
        assertThat(access().credentialOrDecoy("shop", SCRAM_SHA_512)).isEqualTo(LONG);
        assertThat(List.of(
                        access().credentialOrDecoy("billing", SCRAM_SHA_512),
                        access().credentialOrDecoy("nobody", SCRAM_SHA_256),
                        other.state.image().access().credentialOrDecoy("nobody", SCRAM_SHA_512)))
                .allSatisfy(different -> assertThat(different.salt()).isNotEqualTo(decoy.salt()));
        assertThat(metadata.state.image().toString())
                .doesNotContain(access().secret().toString());
    }

    private void createShop() {
        metadata.accept(commands.createUser("shop", List.of(LONG, SHORT), List.of(ALLOWED, DENIED)));
    }

    private static List<Acl> acls(int first, int count) {
        return IntStream.range(first, first + count)
                .mapToObj(i -> reads("shop", ALLOW, "topic-" + i))
                .toList();
    }

    private void forward(Command command) {
        ForwardedCommands.validate(
                MetadataCodec.decodeWithFormat(MetadataCodec.encodeCommand(command, Format.NEWEST_LEVEL)),
                1,
                metadata.state.image());
    }

    private void assertRefused(Command command, ErrorCode code) {
        assertThat(metadata.refuse(command).code()).isEqualTo(code);
    }

    private AccessImage access() {
        return metadata.state.image().access();
    }

    private User shop() {
        return access().user("shop").orElseThrow();
    }
}

package io.raftlog.client.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.GetGroupLagResponse;
import io.raftlog.protocol.v1.GroupLag;
import org.junit.jupiter.api.Test;

class GroupDescriptionsTest {
    private static final Error ELSEWHERE =
            Error.newBuilder().setCode(ErrorCode.NOT_COORDINATOR.id()).build();

    @Test
    void anErrorInTheEntryOfAGroupFailsTheAttempt() {
        var response = GetGroupLagResponse.newBuilder()
                .addGroups(GroupLag.newBuilder().setGroupId("billing").setError(ELSEWHERE))
                .build();

        assertNotCoordinator(() -> GroupDescriptions.checkGroupErrors(response));
        assertNotCoordinator(() -> GroupDescriptions.lagListings(response));
    }

    @Test
    void aListOfLagsOmitsADeletedGroupAndHasNoLagForARefusedOne() {
        var response = GetGroupLagResponse.newBuilder()
                .addGroups(GroupLag.newBuilder()
                        .setGroupId("deleted")
                        .setError(Error.newBuilder().setCode(ErrorCode.UNKNOWN_GROUP.id())))
                .addGroups(GroupLag.newBuilder()
                        .setGroupId("refused")
                        .setError(Error.newBuilder()
                                .setCode(ErrorCode.LIMIT_EXCEEDED.id())
                                .setMessage("too many partitions")))
                .build();

        assertThat(GroupDescriptions.lagListings(response)).singleElement().satisfies(listing -> {
            assertThat(listing.groupId()).isEqualTo("refused");
            assertThat(listing.records()).isEmpty();
            assertThat(listing.problem()).contains("too many partitions");
        });
    }

    @Test
    void anErrorOfTheWholeResponseFailsTheAttempt() {
        assertNotCoordinator(() -> ClientWire.checkError(
                GetGroupLagResponse.newBuilder().setError(ELSEWHERE).build()));
    }

    @Test
    void aResponseWithoutErrorsIsAccepted() {
        var response = GetGroupLagResponse.newBuilder()
                .addGroups(GroupLag.newBuilder().setGroupId("billing"))
                .build();

        ClientWire.checkError(response);
        assertThat(GroupDescriptions.checkGroupErrors(response)).isSameAs(response);
    }

    private static void assertNotCoordinator(Runnable check) {
        assertThatThrownBy(check::run)
                .isInstanceOfSatisfying(
                        CallFailedException.class,
                        e -> assertThat(e.failure().code()).isEqualTo(ErrorCode.NOT_COORDINATOR));
    }
}

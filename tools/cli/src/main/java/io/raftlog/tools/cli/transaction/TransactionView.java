package io.raftlog.tools.cli.transaction;

import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.TransactionListing;
import io.raftlog.client.admin.TransactionListing.State;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The output representation of a transaction that has not completed.
 *
 * @param state {@code open}, {@code committing} or {@code aborting}
 * @param abortedInMs the time left until the transaction times out; null once its outcome is decided
 * @param groupId the group of the member that began the transaction; null for a Kafka producer, as is {@code memberId}
 * @param client the member's client id and host; null if the member has left its group, or was not looked up
 * @param partitions the partitions in the transaction, such as {@code booked/0}
 */
record TransactionView(
        String id,
        String state,
        long ageMs,
        @Nullable Long abortedInMs,
        long producerId,
        int producerEpoch,
        @Nullable String groupId,
        @Nullable String memberId,
        @Nullable String client,
        List<String> partitions) {
    static TransactionView of(TransactionListing listed) {
        return new TransactionView(
                listed.id(),
                listed.state().name().toLowerCase(Locale.ROOT),
                listed.age().toMillis(),
                listed.state() == State.OPEN
                        ? Math.max(0, listed.timeout().minus(listed.age()).toMillis())
                        : null,
                listed.producerId(),
                listed.producerEpoch(),
                listed.member().map(TransactionListing.Member::groupId).orElse(null),
                listed.member().map(TransactionListing.Member::memberId).orElse(null),
                null,
                listed.partitions().stream().map(TopicPartition::toString).toList());
    }

    /** Returns a copy with the member's client id and host. */
    TransactionView of(GroupDescription.Member member) {
        return new TransactionView(
                id,
                state,
                ageMs,
                abortedInMs,
                producerId,
                producerEpoch,
                groupId,
                memberId,
                member.clientId() + " at " + member.host(),
                partitions);
    }

    String age() {
        return Units.duration(Duration.ofMillis(ageMs));
    }

    @Nullable
    String abortedIn() {
        return abortedInMs == null ? null : Units.duration(Duration.ofMillis(abortedInMs));
    }

    /** The text of {@code transaction describe}. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add(id + "   " + state + " for " + age() + (abortedInMs == null ? "" : ", aborted in " + abortedIn()));
        if (groupId != null) {
            lines.add("group       " + groupId);
            lines.add("member      " + memberId + (client == null ? ", which has left" : ", " + client));
        }
        lines.add("producer    " + producerId + ", epoch " + producerEpoch);
        lines.add("partitions  " + (partitions.isEmpty() ? "none" : String.join(", ", partitions)));
        lines.add(
                abortedInMs == null
                        ? "readers wait until it has ended there:  raftlog cluster health"
                        : "readers wait for it there; abort it:  " + ShellCommand.of("transaction abort", id));
        return lines;
    }
}

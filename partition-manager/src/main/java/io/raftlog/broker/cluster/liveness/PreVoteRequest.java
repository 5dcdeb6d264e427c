package io.raftlog.broker.cluster.liveness;

import io.raftlog.raft.EntryPosition;
import java.util.List;
import java.util.UUID;

/**
 * Requests the pre-votes of another node in groups whose leader the sender suspects.
 *
 * <p>Immutable.
 *
 * @param suspectId the suspected node
 */
public record PreVoteRequest(int candidate, int suspectId, List<Candidacy> candidacies) {
    /**
     * @param last the last entry of the candidate's Raft log
     * @param override whether to grant the pre-vote even if the receiver is the better candidate; set when the better
     *     candidate has not started an election in time
     */
    public record Candidacy(UUID group, EntryPosition last, boolean override) {}

    public PreVoteRequest {
        candidacies = List.copyOf(candidacies);
    }
}

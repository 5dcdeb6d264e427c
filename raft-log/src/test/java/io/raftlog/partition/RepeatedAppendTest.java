package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** A leader repeats an append after a timeout, and may count a late reply to the next one instead of repeating that too. */
class RepeatedAppendTest extends ScriptedPeers {
    @Test
    void aRepeatedAppendKeepsTheVotersOfALaterEntry() throws IOException {
        followLeader();
        var repeated = append(LEADER, 0, records(1, 0)).setLeaderCommit(0);
        assertAccepted(repeated);
        assertAccepted(
                append(LEADER, 1, configuration(2, peers().subList(1, 3))).setLeaderCommit(0));

        assertAccepted(repeated);

        assertThat(node(VICTIM).membership(GROUP).orElseThrow().voters()).containsExactlyInAnyOrder(LEADER, VICTIM);
    }
}

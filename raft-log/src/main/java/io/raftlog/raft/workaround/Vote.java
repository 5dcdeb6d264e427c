package io.raftlog.raft.workaround;

import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Properties;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * A replica's current term and its vote in that term.
 *
 * <p>Part of {@link VoteBackup}. Immutable.
 *
 * @param votedFor the peer id of the candidate; empty if the replica has not voted in this term
 */
public record Vote(long term, String votedFor) {
    /** The vote of a new replica. */
    public static final Vote NONE = new Vote(0, "");

    private static final String TERM = "term";
    private static final String VOTED_FOR = "votedFor";
    /** A sanity limit for {@code votedFor}. Real peer ids have only a few characters. */
    private static final int MAX_NAME_LENGTH = 200;

    /**
     * Parses the content of Ratis' {@code raft-meta} file.
     *
     * @throws IllegalArgumentException if the content is malformed
     */
    static Vote parse(byte[] raftMeta) throws IOException {
        var properties = new Properties();
        properties.load(new StringReader(new String(raftMeta, StandardCharsets.UTF_8)));
        String term = properties.getProperty(TERM);
        String votedFor = properties.getProperty(VOTED_FOR);
        if (term == null || votedFor == null) {
            throw new IllegalArgumentException("it has no term or no vote");
        }
        if (votedFor.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("the name of a member has " + votedFor.length() + " characters");
        }
        try {
            return new Vote(Long.parseLong(term), votedFor);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("\"" + term + "\" is not a valid term", e);
        }
    }

    /** Serializes this vote in the format of Ratis' {@code raft-meta} file. */
    public ByteString raftMeta() {
        var properties = new Properties();
        properties.setProperty(TERM, Long.toString(term));
        properties.setProperty(VOTED_FOR, votedFor);
        var text = new StringWriter();
        try {
            properties.store(text, null);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ByteString.copyFromUtf8(text.toString());
    }

    /**
     * Whether {@code other} has an older term, or drops or changes the vote cast in this term. Storing {@code other}
     * would then allow the replica to vote twice in one term.
     */
    public boolean isForgottenBy(Vote other) {
        return other.term < term || (other.term == term && !votedFor.isEmpty() && !votedFor.equals(other.votedFor));
    }

    @Override
    public String toString() {
        return "term " + term + " and " + (votedFor.isEmpty() ? "no vote" : "a vote for " + votedFor);
    }
}

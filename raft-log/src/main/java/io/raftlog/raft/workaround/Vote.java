package io.raftlog.raft.workaround;

import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Properties;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The term that a replica has reached, and its vote in it.
 *
 * <p>Part of {@link VoteBackup}. Immutable.
 *
 * @param votedFor a member's name; empty if it has not voted in this term
 */
public record Vote(long term, String votedFor) {
    /** The vote of a new replica. */
    public static final Vote NONE = new Vote(0, "");

    private static final String TERM = "term";
    private static final String VOTED_FOR = "votedFor";
    /** Member names are node ids of a few characters. */
    private static final int MAX_NAME_LENGTH = 200;

    /**
     * Parses Ratis' file.
     *
     * @throws IllegalArgumentException if it is invalid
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
            throw new IllegalArgumentException("\"" + term + "\" is no term", e);
        }
    }

    /** Content for Ratis' file. */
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

    /** Whether a replica that remembers only {@code other} could vote again in a term in which this vote was given. */
    public boolean isForgottenBy(Vote other) {
        return other.term < term || (other.term == term && !votedFor.isEmpty() && !votedFor.equals(other.votedFor));
    }

    @Override
    public String toString() {
        return "term " + term + " and " + (votedFor.isEmpty() ? "no vote" : "a vote for " + votedFor);
    }
}

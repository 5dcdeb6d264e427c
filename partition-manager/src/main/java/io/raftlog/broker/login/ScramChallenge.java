package io.raftlog.broker.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.metadata.access.AccessImage;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Optional;

/**
 * The server's side of one SCRAM exchange (RFC 5802), between the client's first and final message.
 *
 * <p>Kafka's {@code ScramSaslServer} is not used. It refuses librdkafka before 2.6.1, reveals in its first step whether
 * a user exists, and parses with regular expressions that overflow the stack.
 *
 * <p>Immutable.
 */
public final class ScramChallenge {
    /** Enough for the longest user name, even if each of its characters is escaped and it is sent twice. */
    private static final int MAX_MESSAGE_LENGTH = 2 << 10;

    private final ScramMechanism mechanism;
    private final String user;
    private final String gs2Header;
    private final String clientFirstBare;
    private final String clientNonce;
    private final String nonce;
    private final String serverFirst;

    /**
     * @param serverNonce fresh and unpredictable, of printable characters other than the comma
     * @throws RejectedLogin if the message is malformed, or asks to act as another user
     */
    ScramChallenge(ScramMechanism mechanism, String clientFirst, AccessImage access, String serverNonce) {
        String[] fields = fields(clientFirst, 4);
        // "y" means that the client could bind to the channel, but believes correctly that this server cannot.
        if (!fields[0].equals("n") && !fields[0].equals("y")) {
            throw malformed("it does not begin with n or y");
        }
        this.mechanism = mechanism;
        this.user = unescape(value(fields[2], "n="));
        if (!fields[1].isEmpty() && !unescape(value(fields[1], "a=")).equals(user)) {
            throw new RejectedLogin(Rejection.OTHER_IDENTITY, "");
        }
        this.gs2Header = fields[0] + "," + fields[1] + ",";
        this.clientFirstBare = clientFirst.substring(gs2Header.length());
        this.clientNonce = value(fields[3], "r=");
        this.nonce = clientNonce + serverNonce;
        ScramCredential credential = access.credentialOrDecoy(user, mechanism);
        this.serverFirst = "r=" + nonce + ",s=" + base64(credential.salt()) + ",i=" + credential.iterations();
    }

    /** The server's first message. It has the same form whether or not the user exists. */
    public String serverFirst() {
        return serverFirst;
    }

    ScramMechanism mechanism() {
        return mechanism;
    }

    String user() {
        return user;
    }

    /**
     * Checks the client's proof against the user's current credential.
     *
     * @return the server's final message; empty if the proof is wrong
     * @throws RejectedLogin if the message is malformed, or belongs to another exchange
     */
    Optional<String> verify(String clientFinal, AccessImage access) {
        String[] fields = fields(clientFinal, 3);
        if (!value(fields[0], "c=").equals(base64(gs2Header.getBytes(UTF_8)))) {
            throw malformed("its channel binding is not that of the first message");
        }
        // librdkafka before 2.6.1 repeats its own nonce. That form also has the server's part, so a replay still fails.
        String echoed = value(fields[1], "r=");
        if (!echoed.equals(nonce) && !echoed.equals(clientNonce + nonce)) {
            throw malformed("it has the nonce of another exchange");
        }
        byte[] clientKey = proof(fields[fields.length - 1]);
        String withoutProof = clientFinal.substring(0, clientFinal.lastIndexOf(','));
        byte[] authMessage = (clientFirstBare + "," + serverFirst + "," + withoutProof).getBytes(UTF_8);
        ScramCredential credential = access.credentialOrDecoy(user, mechanism);
        byte[] clientSignature = mechanism.hmac(credential.storedKey(), authMessage);
        for (int i = 0; i < clientKey.length; i++) {
            clientKey[i] ^= clientSignature[i];
        }
        return MessageDigest.isEqual(mechanism.hash(clientKey), credential.storedKey())
                ? Optional.of("v=" + base64(mechanism.hmac(credential.serverKey(), authMessage)))
                : Optional.empty();
    }

    private byte[] proof(String field) {
        byte[] proof;
        try {
            proof = Base64.getDecoder().decode(value(field, "p="));
        } catch (IllegalArgumentException e) {
            throw malformed("its proof is not Base64");
        }
        if (proof.length != mechanism.keyBytes()) {
            throw malformed("its proof has the wrong length");
        }
        return proof;
    }

    private static String[] fields(String message, int required) {
        if (message.length() > MAX_MESSAGE_LENGTH) {
            throw malformed("it is longer than " + MAX_MESSAGE_LENGTH + " characters");
        }
        String[] fields = message.split(",", -1);
        if (fields.length < required) {
            throw malformed("it has too few attributes");
        }
        return fields;
    }

    private static String value(String field, String prefix) {
        if (!field.startsWith(prefix) || field.length() == prefix.length()) {
            throw malformed("it lacks the attribute " + prefix);
        }
        return field.substring(prefix.length());
    }

    /** Decodes a {@code saslname} (RFC 5801, section 4). */
    public static String unescape(String name) {
        return name.replace("=2C", ",").replace("=3D", "=");
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static RejectedLogin malformed(String why) {
        return new RejectedLogin(Rejection.MALFORMED, "a SCRAM message is invalid: " + why);
    }
}

package io.raftlog.client.admin;

import io.raftlog.model.ScramCredential;
import java.util.List;

/**
 * A user with its hashed password.
 *
 * <p>Immutable.
 *
 * @param credentials see {@link ScramCredential#ofPassword}; empty if the user logs in with certificates or tokens
 * @param external whether tokens and the certificates of other CAs may log in under this name
 * @param certificateTag that of an exported user, which keeps its certificates valid; 0 for a new one
 */
public record User(String name, List<ScramCredential> credentials, boolean external, long certificateTag) {
    public User {
        credentials = List.copyOf(credentials);
    }

    /** A new user that is not external. */
    public User(String name, List<ScramCredential> credentials) {
        this(name, credentials, false, 0);
    }
}

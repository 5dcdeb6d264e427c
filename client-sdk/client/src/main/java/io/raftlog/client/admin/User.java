package io.raftlog.client.admin;

import io.raftlog.model.ScramCredential;
import java.util.List;

/**
 * A user with its hashed password.
 *
 * <p>Immutable.
 *
 * @param credentials see {@link ScramCredential#ofPassword}; empty if the user logs in with certificates or tokens
 */
public record User(String name, List<ScramCredential> credentials) {
    public User {
        credentials = List.copyOf(credentials);
    }
}

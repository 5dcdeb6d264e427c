package io.raftlog.client.admin;

import io.raftlog.model.ScramMechanism;
import java.util.List;

/**
 * A user in the list of all users.
 *
 * <p>Immutable.
 *
 * @param mechanisms the mechanisms for which the user has a password
 */
public record UserListing(String name, List<ScramMechanism> mechanisms) {
    public UserListing {
        mechanisms = List.copyOf(mechanisms);
    }
}

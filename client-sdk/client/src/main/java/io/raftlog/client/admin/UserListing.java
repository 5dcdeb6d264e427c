package io.raftlog.client.admin;

import io.raftlog.model.ScramMechanism;
import java.util.List;

/**
 * A user in the list of all users.
 *
 * <p>Immutable.
 *
 * @param mechanisms the mechanisms for which the user has a password
 * @param external whether tokens and the certificates of other CAs may log in under this name
 * @param certificateTag a random number that the user's valid certificates have
 */
public record UserListing(String name, List<ScramMechanism> mechanisms, boolean external, long certificateTag) {
    public UserListing {
        mechanisms = List.copyOf(mechanisms);
    }
}

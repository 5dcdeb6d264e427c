package io.raftlog.metadata.access;

import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A stored user.
 *
 * <p>Immutable.
 *
 * @param credentials at most one for each mechanism; none if the user logs in with a certificate or a token
 * @param sessionEpoch the metadata version at which the user was created or last disconnected. A session ends when its
 *     user is missing or has another epoch than at the login, so it does not pass to a new user of the same name.
 * @param external whether tokens and the certificates of other CAs may log in under this name
 * @param certificateTag a random number that the user's valid certificates have
 */
public record User(
        String name, List<ScramCredential> credentials, long sessionEpoch, boolean external, long certificateTag) {
    public User {
        credentials = credentials.stream()
                .sorted(Comparator.comparing(ScramCredential::mechanism))
                .toList();
    }

    public Optional<ScramCredential> credential(ScramMechanism mechanism) {
        return credentials.stream()
                .filter(credential -> credential.mechanism() == mechanism)
                .findFirst();
    }
}

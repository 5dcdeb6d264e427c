package io.raftlog.objectstore;

import java.io.IOException;

/** AWS's chain has found no credentials, so no request was sent. The message says what it has tried. */
public final class NoCredentialsException extends IOException {
    private static final long serialVersionUID = 1L;

    public static final String PROBLEM = "there are no credentials for the bucket";

    public static final String HINT =
            "set $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY or $AWS_PROFILE, or give this machine or pod a role";

    NoCredentialsException(String tried) {
        super("AWS's SDK has tried: " + tried);
    }
}

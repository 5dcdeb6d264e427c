package io.raftlog.verify;

import java.io.IOException;
import java.util.List;

/** The cluster is not healthy, so it cannot be verified. */
public final class UnhealthyClusterException extends IOException {
    private static final long serialVersionUID = 1L;

    UnhealthyClusterException(List<String> problems) {
        super("the cluster is not healthy: " + String.join("; ", problems));
    }
}

package io.raftlog.verify;

import java.io.IOException;
import java.util.List;

/** Thrown if a cluster is unhealthy before the verification has started. */
public final class UnhealthyClusterException extends IOException {
    private static final long serialVersionUID = 1L;

    UnhealthyClusterException(List<String> problems) {
        super("the cluster is not healthy: " + String.join("; ", problems));
    }
}

package io.raftlog.partition.seed;

import io.raftlog.log.disk.ForwardingDisk;
import java.io.IOException;

/** A disk that simulates a process crash after a given number of modifications. */
final class CrashingDisk extends ForwardingDisk {
    /** Signals the simulated crash. */
    static final class KilledException extends IOException {
        private static final long serialVersionUID = 1L;
    }

    private int changesLeft;

    CrashingDisk(int changes) {
        this.changesLeft = changes;
    }

    boolean killed() {
        return changesLeft < 0;
    }

    @Override
    protected void beforeChange() throws KilledException {
        if (--changesLeft < 0) {
            throw new KilledException();
        }
    }
}

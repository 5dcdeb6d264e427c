package io.raftlog.partition.seed;

import io.raftlog.log.disk.ForwardingDisk;
import java.io.IOException;

/** The local file system of a process that is killed after a number of changes. */
final class CrashingDisk extends ForwardingDisk {
    /** The process was killed. */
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

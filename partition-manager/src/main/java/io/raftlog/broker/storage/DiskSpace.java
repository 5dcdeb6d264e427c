package io.raftlog.broker.storage;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Opens the guard of a node's disk space. */
public final class DiskSpace {
    private DiskSpace() {}

    /** Refuses to let a node start on a disk that is full. */
    public static DiskSpaceGuard open(Path dataDirectory, NodeConfig.Disk config) throws NodeStartException {
        try {
            DiskUsage space = DiskUsage.of(dataDirectory);
            DiskSpaceGuard.Opened opened = DiskSpaceGuard.open(
                    dataDirectory, space, SpaceLimits.of(config.freeMinBytes(), config.ballastBytes(), space.total()));
            Optional<Refusal> refusal = opened.refusal();
            if (refusal.isPresent()) {
                throw new NodeStartException(
                        refusal.get().code(),
                        refusal.get().message(),
                        refusal.get().hint());
            }
            return opened.guard().orElseThrow();
        } catch (IOException e) {
            throw new NodeStartException(
                    ErrorCode.STORAGE_FAILED,
                    "cannot see how much space the disk of " + dataDirectory + " has left: " + e,
                    "check the disk and the permissions of the directory",
                    e);
        }
    }

    public static List<StatusNotice> notices(DiskSpaceGuard space) {
        return space.refusal().stream()
                .map(refusal -> new StatusNotice(refusal.code(), refusal.message(), refusal.hint(), false))
                .toList();
    }
}

package io.raftlog.docs;

import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Path;

@LongRunning("needs SeaweedFS; BucketBackupTest runs in CI")
class SeaweedBackupTest extends BucketBackupTest {
    @Override
    String serverCommand(Path directory, int port) throws IOException {
        return S3Servers.seaweedFs(directory, port);
    }
}

package io.raftlog.metadata;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A record of the group log. Key and value are opaque to everything but the group coordinator.
 *
 * <p>Immutable: position and content of the buffers must not be changed.
 *
 * @param value null for a tombstone
 */
public record GroupRecord(ByteBuffer key, @Nullable ByteBuffer value) {}

package io.raftlog.metadata;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A record of the group log. Only the group coordinator knows its content.
 *
 * <p>Immutable: position and content of the buffers must not be changed.
 *
 * @param value null for a tombstone
 */
public record GroupRecord(ByteBuffer key, @Nullable ByteBuffer value) {}

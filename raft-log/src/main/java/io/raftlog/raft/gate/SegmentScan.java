package io.raftlog.raft.gate;

import io.raftlog.raft.EntryPosition;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The content of a segment file.
 *
 * <p>Immutable.
 *
 * @param last the last valid entry; {@code NONE} if there is none
 * @param goodBytes the byte position after that entry
 */
record SegmentScan(SegmentName name, Path file, EntryPosition last, long goodBytes, Optional<LogDamage> damage) {}

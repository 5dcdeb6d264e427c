package io.raftlog.raft;

import java.nio.ByteBuffer;
import java.util.Optional;

/** Checks each entry of a Raft log in order, comparing its command with the data that it refers to. */
@FunctionalInterface
public interface EntryCheck {
    EntryCheck NOTHING = (entry, command) -> Optional.empty();

    /** Returns the problem with the entry; empty if it is valid. */
    Optional<String> problemWith(EntryPosition entry, ByteBuffer command);
}

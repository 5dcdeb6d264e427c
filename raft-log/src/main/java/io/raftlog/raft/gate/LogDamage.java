package io.raftlog.raft.gate;

import java.nio.file.Path;

/**
 * The first damaged position of a Raft log.
 *
 * <p>Immutable.
 *
 * @param position the byte position in the file; everything before it is valid
 * @param what a description of the damage
 */
record LogDamage(Path file, long position, String what) {
    @Override
    public String toString() {
        return file.getFileName() + " at byte " + position + ": " + what;
    }
}

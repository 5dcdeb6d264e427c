/**
 * Replacements for parts of Ratis 3.3.1 that have a defect. {@code docs/reference/ratis-workarounds.md} lists them with
 * their costs. A class can be deleted once Ratis has fixed its defect.
 */
@NullMarked
package io.raftlog.raft.workaround;

import org.jspecify.annotations.NullMarked;

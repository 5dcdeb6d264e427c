/**
 * The metadata of a cluster (nodes, topics, replica assignments, producer ids, consumer groups) as a deterministic
 * state machine that one Raft group replicates. The commands are the messages of {@code metadata.proto}, and
 * {@code MetadataState} applies them. Readers get an immutable image.
 */
@NullMarked
package io.raftlog.metadata;

import org.jspecify.annotations.NullMarked;

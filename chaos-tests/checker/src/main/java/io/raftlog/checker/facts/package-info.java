/**
 * The content of a history, collected in one pass for all detectors.
 *
 * <ul>
 *   <li>{@link io.raftlog.checker.facts.Trace}: the writer and the readers of a value
 *   <li>{@link io.raftlog.checker.facts.PartitionFacts#placements()}: the values at each offset, collected from all
 *       polls and acknowledged sends. A send with an unknown outcome counts too if one of its values was read
 *   <li>{@link io.raftlog.checker.facts.OffsetOrder}: a dense index over these offsets, or over the offsets of the
 *       final scan if there is one
 * </ul>
 */
@NullMarked
package io.raftlog.checker.facts;

import org.jspecify.annotations.NullMarked;

/**
 * The content of a history, collected in one pass for all detectors.
 *
 * <pre>
 *   writer, readers of a value                      {@link io.raftlog.checker.facts.Trace}
 *   log: offset → values, of acknowledged sends,    {@link io.raftlog.checker.facts.PartitionFacts#placements()}
 *     proven sends with unknown outcome, all polls
 *   order: dense index over these offsets, or       {@link io.raftlog.checker.facts.OffsetOrder}
 *     those of the final scan if there is one
 * </pre>
 */
@NullMarked
package io.raftlog.checker.facts;

import org.jspecify.annotations.NullMarked;

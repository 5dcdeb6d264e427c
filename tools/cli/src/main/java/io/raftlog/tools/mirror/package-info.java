/**
 * Copies topics to a cluster at their own offsets, from a Kafka, from another raftlog, or from a backup. The design is in
 * {@code docs/design/mirror.md}.
 *
 * <pre>
 * Mirror (the caller's thread)   topics, settings, group offsets, reports
 *    |
 * Copier (one thread)            Fetcher -> PartitionMirror -> conditional appends
 * </pre>
 */
@NullMarked
package io.raftlog.tools.mirror;

import org.jspecify.annotations.NullMarked;

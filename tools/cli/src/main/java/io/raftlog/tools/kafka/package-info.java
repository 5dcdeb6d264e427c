/** Kafka's Java client in commands: its settings for a secured cluster, and the source of a mirror. */
@NullMarked
package io.raftlog.tools.kafka;

import org.jspecify.annotations.NullMarked;

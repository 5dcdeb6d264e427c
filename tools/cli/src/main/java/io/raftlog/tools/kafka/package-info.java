/** The settings with which Kafka's clients connect to a secured cluster. */
@NullMarked
package io.raftlog.tools.kafka;

import org.jspecify.annotations.NullMarked;

/** Kafka's own Java client as a client library of {@code raftlog verify}. */
@NullMarked
package io.raftlog.verify.kafka;

import org.jspecify.annotations.NullMarked;

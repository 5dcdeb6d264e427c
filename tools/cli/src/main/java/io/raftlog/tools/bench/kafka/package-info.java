/** Measurements with Kafka's client, of any cluster that speaks its protocol. */
@NullMarked
package io.raftlog.tools.bench.kafka;

import org.jspecify.annotations.NullMarked;

/** Benchmarks that use Kafka's Java client, and so work with any cluster that supports the Kafka protocol. */
@NullMarked
package io.raftlog.tools.bench.kafka;

import org.jspecify.annotations.NullMarked;

/** The Prometheus metrics of a node. */
@NullMarked
package io.raftlog.broker.metrics;

import org.jspecify.annotations.NullMarked;

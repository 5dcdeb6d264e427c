/** {@code raftlog generate}: what Grafana and Prometheus need to watch a cluster. */
@NullMarked
package io.raftlog.tools.cli.monitoring;

import org.jspecify.annotations.NullMarked;

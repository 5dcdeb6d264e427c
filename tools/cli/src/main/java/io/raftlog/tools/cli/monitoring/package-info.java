/** The {@code raftlog generate} command, which prints a Grafana dashboard and Prometheus alerting rules. */
@NullMarked
package io.raftlog.tools.cli.monitoring;

import org.jspecify.annotations.NullMarked;

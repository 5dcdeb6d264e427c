/**
 * A cluster of real node processes on this machine: start, kill, pause, stop.
 *
 * <pre>
 * DIR/cluster.json        the state of LocalCluster: cluster id, ports, the last processes
 * DIR/node-1/             one directory per node
 *     node.properties     its configuration
 *     jvm.options         the options of its JVM
 *     data/               everything that the node stores
 *     logs/node.log       its log; stdout.log has everything else that it printed
 * </pre>
 */
@NullMarked
package io.raftlog.tools.cluster;

import org.jspecify.annotations.NullMarked;

/**
 * The storage and replication formats, and the cluster level that selects which versions are written.
 *
 * <p>A cluster has one level, kept in its metadata. Every node writes the formats of that level and reads those of all
 * levels that it supports. Nodes of different versions can therefore interoperate, and a node can be downgraded until
 * the level is raised.
 */
@NullMarked
package io.raftlog.format;

import org.jspecify.annotations.NullMarked;

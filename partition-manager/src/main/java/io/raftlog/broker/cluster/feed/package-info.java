/**
 * The feed from which observers, the nodes that do not vote in the metadata group, keep their copy of the metadata. See
 * {@code docs/design/membership.md}.
 */
@NullMarked
package io.raftlog.broker.cluster.feed;

import org.jspecify.annotations.NullMarked;

/**
 * Consumer groups: {@link io.raftlog.broker.group.GroupCoordinator} and the values that it takes and returns. The
 * implementation is in {@code hosted}.
 */
@NullMarked
package io.raftlog.broker.group;

import org.jspecify.annotations.NullMarked;

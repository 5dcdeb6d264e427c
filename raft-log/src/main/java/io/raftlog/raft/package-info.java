/** Raft groups, built on Apache Ratis. Only this package and its subpackages import Ratis. */
@NullMarked
package io.raftlog.raft;

import org.jspecify.annotations.NullMarked;

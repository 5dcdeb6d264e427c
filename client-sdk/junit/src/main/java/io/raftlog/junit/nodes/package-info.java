/**
 * The nodes of a test's cluster. The nodes and their controller run with the classes of the distribution and not with
 * those of the tested application, which may need other versions of the same libraries.
 */
@NullMarked
package io.raftlog.junit.nodes;

import org.jspecify.annotations.NullMarked;

/**
 * Runs the nodes of a test cluster. The nodes and the code that controls them use the classes of the distribution,
 * because the application under test may need other versions of the same libraries.
 */
@NullMarked
package io.raftlog.junit.nodes;

import org.jspecify.annotations.NullMarked;

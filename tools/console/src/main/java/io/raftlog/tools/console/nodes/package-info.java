/** The list of nodes, the page of a node, and draining. */
@NullMarked
package io.raftlog.tools.console.nodes;

import org.jspecify.annotations.NullMarked;

/**
 * Injects network faults between nodes without root privileges. Every connection from one node to another passes
 * through a proxy in this process.
 *
 * <pre>
 *  node 1 ──dials──► Relay 1→2 ══ Bridge ══► node 2        one relay for each client, target and port of the target
 *                                │  forward: Flow on Lane 1→2
 *                                │  reverse: Flow on Lane 2→1
 * </pre>
 *
 * <p>A lane is one direction between two nodes. It applies to all their connections, whichever node opened them: if 2→1
 * is cut, both requests and responses of node 2 are lost.
 */
@NullMarked
package io.raftlog.tools.proxy;

import org.jspecify.annotations.NullMarked;

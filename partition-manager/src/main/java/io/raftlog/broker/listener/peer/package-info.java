/**
 * Calls between nodes on the client port: heartbeats, pre-votes, replica transfers and queries to partition leaders.
 * The services here serve no clients, so they bypass {@link io.raftlog.broker.api.Api}.
 */
@NullMarked
package io.raftlog.broker.listener.peer;

import org.jspecify.annotations.NullMarked;

/**
 * The requests that a node serves, independent of their protocol.
 *
 * <pre>
 *  listener ─► Api.call(endpoint, caller, request) ─► Authorizer ─► ServingGate ─► handler
 *                 └─► request metrics
 * </pre>
 *
 * Handlers check neither permissions nor readiness. They report a failure as a {@link
 * io.raftlog.broker.runtime.RequestException}. Administrative handlers take and return the protobuf messages.
 */
@NullMarked
package io.raftlog.broker.api;

import org.jspecify.annotations.NullMarked;

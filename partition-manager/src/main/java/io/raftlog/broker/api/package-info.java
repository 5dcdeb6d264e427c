/**
 * The requests that a node serves, independent of their protocol.
 *
 * <pre>
 *  listener ─► Api.call(endpoint, caller, request) ─► Authorizer ─► ServingGate ─► handler
 *                 └─► request metrics
 * </pre>
 *
 * Handlers check permissions and readiness only through {@link io.raftlog.broker.api.Api#admit}. They report a failure
 * as a {@link io.raftlog.broker.runtime.RequestException}. Administrative handlers take and return the protobuf
 * messages.
 */
@NullMarked
package io.raftlog.broker.api;

import org.jspecify.annotations.NullMarked;

/**
 * The listener for Kafka's protocol. It translates requests for the same handlers that serve gRPC.
 *
 * <pre>
 *  socket ─► RequestFrames ─► KafkaConnection ─► KafkaApis ─► Api ─► MetadataRequests, ProduceRequests, …
 *                                   │                  └─► KafkaPermissions          └─► handlers
 *  socket ◄── ResponseWriter ◄──────┘ in request order
 * </pre>
 *
 * {@code KafkaPermissions} lists what a whole request needs. Handlers authorize its entries with {@code RequestAccess}.
 *
 * <p>The messages are Kafka's own generated classes, so every version of each request is supported.
 */
@NullMarked
package io.raftlog.broker.listener.kafka;

import org.jspecify.annotations.NullMarked;

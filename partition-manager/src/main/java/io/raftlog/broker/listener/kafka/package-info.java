/**
 * The port on which a node speaks Kafka's protocol. Requests are translated for the handlers that serve the gRPC port as
 * well; nothing is decided here.
 *
 * <pre>
 *  socket ─► RequestFrames ─► KafkaConnection ─► KafkaApis ─► MetadataRequests, ProduceRequests, FetchRequests, …
 *                                   │                              └─► broker.api, broker.group
 *  socket ◄── ResponseWriter ◄──────┘ in the order of the requests
 * </pre>
 *
 * Messages are Kafka's own generated classes (kafka-clients), so that every version of each request is there.
 */
@NullMarked
package io.raftlog.broker.listener.kafka;

import org.jspecify.annotations.NullMarked;

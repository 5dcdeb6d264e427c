package io.raftlog.broker.listener.grpc;

import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Handlers;
import java.util.concurrent.Executor;

/**
 * The gRPC services for clients.
 *
 * @param maxBytesPerStream a produce stream is not read while it has more unacknowledged bytes than this
 */
public record ClientServices(Api api, Handlers handlers, int maxBytesPerStream) {
    GrpcEndpoints bind(Executor executor) {
        var endpoints = new GrpcEndpoints(api, executor);
        BrokerService.bind(endpoints, handlers, maxBytesPerStream);
        ClusterService.bind(endpoints, handlers);
        GroupService.bind(endpoints, handlers.groups(), handlers.configs());
        QueueService.bind(endpoints, handlers.groups(), handlers.queues());
        TransactionService.bind(endpoints, handlers.transactions(), handlers.moments());
        SecurityService.bind(endpoints, handlers.security(), handlers.securityStatus());
        return endpoints;
    }
}

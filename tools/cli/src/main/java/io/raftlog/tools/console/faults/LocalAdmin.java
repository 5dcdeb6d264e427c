package io.raftlog.tools.console.faults;

import io.raftlog.client.admin.Permission;
import io.raftlog.model.Acl.Operation;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.console.web.Route;

/** Guards what no node can check: signals to processes, and files on this machine. */
final class LocalAdmin {
    private LocalAdmin() {}

    /**
     * Makes a handler need Alter on the cluster, if the cluster is secured. An open cluster is not asked, so that its
     * nodes can be started when none of them responds.
     */
    static Route.Handler only(LocalCluster cluster, Route.Handler handler) {
        return request -> {
            if (cluster.keys().isPresent()) {
                request.await(request.admin().security().check(Permission.onCluster(Operation.ALTER)));
            }
            return handler.handle(request);
        };
    }
}

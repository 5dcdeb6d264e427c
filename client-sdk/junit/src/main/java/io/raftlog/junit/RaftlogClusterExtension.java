package io.raftlog.junit;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Leases the cluster to each test, and resets it afterwards. {@link RaftlogCluster} describes what tests can rely on.
 */
final class RaftlogClusterExtension implements BeforeEachCallback, AfterEachCallback, ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(RaftlogClusterExtension.class);
    private static final Set<Class<?>> INJECTED = Set.of(RaftlogClient.class, Admin.class, ClusterControl.class);

    @Override
    public void beforeEach(ExtensionContext context) {
        int nodes = annotation(context).nodes();
        // The clusters are kept in the root context's store, so that JUnit closes them after the last test.
        Clusters clusters = context.getRoot()
                .getStore(NAMESPACE)
                .getOrComputeIfAbsent(Clusters.class, c -> new Clusters(), Clusters.class);
        context.getStore(NAMESPACE).put(ClusterLease.class, ClusterLease.begin(clusters, nodes));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        // There is no lease if the cluster could not be started.
        Optional.ofNullable(context.getStore(NAMESPACE).remove(ClusterLease.class, ClusterLease.class))
                .ifPresent(ClusterLease::end);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return INJECTED.contains(parameter.getParameter().getType());
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        ClusterLease lease = context.getStore(NAMESPACE).get(ClusterLease.class, ClusterLease.class);
        if (lease == null) {
            throw new ParameterResolutionException("an injected " + type.getSimpleName()
                    + " belongs to one test: take it in the test method, or in a @BeforeEach or @AfterEach method");
        }
        if (type == ClusterControl.class) {
            return lease.control();
        }
        return type == Admin.class ? lease.client().admin() : lease.client();
    }

    private static RaftlogCluster annotation(ExtensionContext context) {
        return context.getElement()
                .flatMap(method -> AnnotationSupport.findAnnotation(method, RaftlogCluster.class))
                .or(() -> AnnotationSupport.findAnnotation(
                        context.getRequiredTestClass(), RaftlogCluster.class, context.getEnclosingTestClasses()))
                .orElseThrow(() -> new RaftlogClusterException("no @RaftlogCluster on " + context.getDisplayName()));
    }
}

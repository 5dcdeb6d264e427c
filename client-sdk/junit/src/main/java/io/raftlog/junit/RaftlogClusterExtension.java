package io.raftlog.junit;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Leases a cluster to each test, and to each test class with {@code reset = false}. {@link RaftlogCluster} describes
 * what tests can rely on.
 */
final class RaftlogClusterExtension
        implements TestInstancePreConstructCallback,
                BeforeAllCallback,
                BeforeEachCallback,
                AfterEachCallback,
                AfterAllCallback,
                ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(RaftlogClusterExtension.class);
    private static final Set<Class<?>> INJECTED = Set.of(RaftlogClient.class, Admin.class, ClusterControl.class);

    /**
     * Spring caches its contexts for the whole JVM, so their cluster must live equally long. A static field ensures
     * this even if a build tool launches JUnit once for each class.
     */
    private static final Clusters PERSISTENT = Clusters.persistent();

    /**
     * Starts the cluster for {@code reset = false} before the test class is instantiated. {@link #beforeAll} would be
     * too late: with {@code Lifecycle.PER_CLASS}, Spring loads its context earlier, and that context needs the cluster.
     */
    @Override
    public void preConstructTestInstance(TestInstanceFactoryContext factory, ExtensionContext context) {
        beforeAll(context);
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        annotation(context).filter(cluster -> !cluster.reset()).ifPresent(cluster -> lease(context, cluster));
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        lease(
                context,
                annotation(context)
                        .orElseThrow(() ->
                                new RaftlogClusterException("no @RaftlogCluster on " + context.getDisplayName())));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        release(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        release(context);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return INJECTED.contains(parameter.getParameter().getType());
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        ClusterLease lease = context.getStore(NAMESPACE).get(context.getUniqueId(), ClusterLease.class);
        if (lease == null) {
            throw new ParameterResolutionException("an injected " + type.getSimpleName()
                    + " belongs to one test: take it in the test method, or in a @BeforeEach or @AfterEach method;"
                    + " or keep the cluster's state between tests with @RaftlogCluster(reset = false)");
        }
        if (type == ClusterControl.class) {
            return lease.control();
        }
        return type == Admin.class ? lease.client().admin() : lease.client();
    }

    /**
     * Gives the test or class a lease, unless it has one. The lease is stored under the context's unique id. With a
     * fixed key, a test would find the lease of its class, because JUnit's stores inherit entries.
     */
    private static void lease(ExtensionContext context, RaftlogCluster cluster) {
        ExtensionContext.Store store = context.getStore(NAMESPACE);
        if (store.get(context.getUniqueId()) == null) {
            Clusters clusters = cluster.reset() ? resetting(context) : PERSISTENT;
            store.put(
                    context.getUniqueId(),
                    ClusterLease.begin(clusters, new Clusters.Kind(cluster.nodes(), cluster.secure())));
        }
    }

    private static void release(ExtensionContext context) {
        // There is no lease if the cluster could not be started.
        Optional.ofNullable(context.getStore(NAMESPACE).remove(context.getUniqueId(), ClusterLease.class))
                .ifPresent(ClusterLease::end);
    }

    /**
     * Returns the clusters that are reset after each test. They are kept in the root context's store, so that JUnit
     * closes them after the last test.
     */
    private static Clusters resetting(ExtensionContext context) {
        // JUnit 5 lacks computeIfAbsent, which replaces this method in JUnit 6.
        return Objects.requireNonNull(context.getRoot()
                .getStore(NAMESPACE)
                .getOrComputeIfAbsent(Clusters.class, key -> Clusters.resetting(), Clusters.class));
    }

    private static Optional<RaftlogCluster> annotation(ExtensionContext context) {
        return context.getElement()
                .flatMap(element -> AnnotationSupport.findAnnotation(element, RaftlogCluster.class))
                .or(() -> AnnotationSupport.findAnnotation(
                        context.getRequiredTestClass(), RaftlogCluster.class, context.getEnclosingTestClasses()));
    }
}

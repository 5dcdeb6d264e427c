package io.raftlog.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Runs the tests of a class, or one test, against a cluster of real node processes on this machine. Test methods, and
 * {@code @BeforeEach} and {@code @AfterEach} methods, can have these parameters: a {@link
 * io.raftlog.client.RaftlogClient} or {@link io.raftlog.client.admin.Admin}, which is closed after the test, and a
 * {@link ClusterControl} to inject faults.
 *
 * <p>The first test that needs the cluster starts it, which takes a few seconds. All tests of this JVM with the same
 * {@link #nodes} and {@link #secure} share it, one at a time. Every test begins with all nodes ready, no topics and no consumer groups.
 * After each test, faults are healed and everything that the test created is deleted. If this cleanup fails, the test
 * fails, and the next test gets a new cluster. For an application that outlives a test, such as a cached Spring
 * context, see {@link #reset}.
 *
 * <p>If JUnit runs tests in parallel, tests with this annotation run one at a time, but concurrently with other tests.
 *
 * <p>After the last test of the JVM the nodes are stopped and their files deleted, even if the JVM is killed.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@Documented
@ExtendWith(RaftlogClusterExtension.class)
@ResourceLock("io.raftlog.junit.RaftlogCluster")
public @interface RaftlogCluster {
    /** The system property that holds {@link ClusterControl#bootstrapServers}, if {@link #reset} is false. */
    String BOOTSTRAP_SERVERS = "raftlog.bootstrap.servers";

    /** The system property that holds {@link ClusterControl#kafkaServers}, if {@link #reset} is false. */
    String KAFKA_SERVERS = "raftlog.kafka.servers";

    /** The number of nodes, 1 to 20. A cluster needs at least three to survive the loss of one. */
    int nodes() default 3;

    /**
     * Whether the cluster requires TLS, logins and permissions. Injected clients are superusers, and {@link
     * ClusterControl#clientConfig} and {@link ClusterControl#kafkaConfig} give the settings for other clients. Users,
     * ACLs and quotas are deleted together with topics and groups.
     */
    boolean secure() default false;

    /**
     * Whether topics and consumer groups are deleted after each test. If false:
     *
     * <ul>
     *   <li>Topics, groups and their members remain. Faults are still healed after each test.
     *   <li>The cluster starts before the test class is instantiated. Its addresses are then in the system properties
     *       {@value #KAFKA_SERVERS} and {@value #BOOTSTRAP_SERVERS}.
     *   <li>Constructors, and {@code @BeforeAll} and {@code @AfterAll} methods, can have parameters too. These are
     *       closed after the class.
     *   <li>The cluster runs until the JVM has exited, so shutdown hooks can still use it.
     * </ul>
     *
     * <p>All tests of a JVM with {@code reset = false} share one cluster, so they must agree on {@link #nodes} and {@link #secure}. Other
     * tests never use that cluster.
     */
    boolean reset() default true;
}

package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.checker.Checker;
import io.raftlog.demo.Demo;
import io.raftlog.fault.Testbed;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cli.Main;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.NodeClassPath;
import io.raftlog.verify.Verification;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the fault injector, the checker and the demo are not on a node's class path, however the node is started.
 */
@Slow("starts a local cluster with the launcher")
class NodeClassPathTest {
    private static final List<Class<?>> VERIFY = List.of(Testbed.class, Checker.class, Demo.class, Verification.class);

    @TempDir
    Path folder;

    @BeforeEach
    void requireDistribution() {
        assumeTrue(Repository.distribution().isPresent(), "only mvn verify packages the distribution");
    }

    @Test
    void theLauncherGivesVerifyToCommandsButNotToAServer() throws Exception {
        assertThat(verifyClassesOn(classPathOf("server start --help"))).isEmpty();
        assertThat(verifyClassesOn(classPathOf("verify --help"))).isEqualTo(VERIFY);
    }

    @Test
    void aLocalNodeDoesNotInheritTheClassPathOfTheCommand() throws Exception {
        String printed = new Shell(folder).run("./raftlog local start --nodes 1 --data cluster");
        LocalCluster cluster =
                LocalCluster.open(folder.resolve("cluster")).orElseThrow(() -> new AssertionError(printed));
        try {
            long pid = cluster.node(1).pid().orElseThrow(() -> new AssertionError(printed));
            List<String> arguments = List.of(ProcessHandle.of(pid)
                    .flatMap(node -> node.info().arguments())
                    .orElseThrow());

            assertThat(verifyClassesOn(arguments.get(arguments.indexOf("-cp") + 1)))
                    .isEmpty();
        } finally {
            cluster.destroy();
        }
    }

    @Test
    void aNodeDoesNotStartWithKafkasOriginalClasses() throws Exception {
        Path lib = Path.of(NodeClassPath.ofThisBuild()).resolveSibling("");
        String printed = new Shell(folder)
                .run("lib='" + lib + "'; " + System.getProperty("java.home") + "/bin/java"
                        + " -cp \"$(ls \"$lib\"/kafka-clients-*.jar):$lib/*\" " + Main.class.getName()
                        + " server start --set cluster.id=c --set node.id=1 --set data.dir=data --set listen=127.0.0.1:0"
                        + " --set cluster.nodes=1@127.0.0.1:" + TestPorts.next() + " || echo exit $?");

        assertThat(printed).contains("before raftlog's replacement", "exit 78");
    }

    /** The class path that the JVM reports when the launcher runs this command. */
    private String classPathOf(String command) throws IOException, InterruptedException {
        String printed = new Shell(folder).run("RAFTLOG_JAVA_OPTS=-XshowSettings:properties ./raftlog " + command);
        String entries =
                printed.substring(printed.indexOf("java.class.path = "), printed.indexOf("java.class.version"));
        return String.join(
                File.pathSeparator,
                entries.replace("java.class.path = ", "").strip().split("\\s*\\n\\s*"));
    }

    private static List<Class<?>> verifyClassesOn(String classPath) throws IOException {
        List<URL> entries = new ArrayList<>();
        for (String entry : classPath.split(File.pathSeparator)) {
            entries.add(Path.of(entry).toUri().toURL());
        }
        // Like the JVM, this loader follows the Class-Path of manifests.
        try (URLClassLoader loader = new URLClassLoader(entries.toArray(URL[]::new), null)) {
            assertThat(has(loader, Main.class)).as("Main on %s", classPath).isTrue();
            return VERIFY.stream().filter(type -> has(loader, type)).toList();
        }
    }

    private static boolean has(URLClassLoader loader, Class<?> type) {
        return loader.findResource(type.getName().replace('.', '/') + ".class") != null;
    }
}

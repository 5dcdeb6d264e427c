package io.raftlog.junit.nodes;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/** Loads the classes of the nodes in isolation from the class path of the tests. */
public final class NodeClasses {
    private NodeClasses() {}

    /**
     * Starts a cluster with the classes of the artifact {@code raftlog-node}. If that artifact is missing, the classes
     * on the current class path are used.
     */
    public static TestNodes start(int nodes, boolean secure) {
        Optional<Path> jar = Distribution.unpacked();
        return jar.isEmpty() ? new LocalTestNodes(nodes, secure) : start(nodes, secure, jar.get());
    }

    private static TestNodes start(int nodes, boolean secure, Path jar) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        try {
            // The loader is never closed, because threads started by its classes may still load more classes.
            ClassLoader own = new Loader(new URL[] {
                jar.toUri().toURL(),
                NodeClasses.class.getProtectionDomain().getCodeSource().getLocation()
            });
            thread.setContextClassLoader(own);
            return (TestNodes) own.loadClass(LocalTestNodes.class.getName())
                    .getConstructor(int.class, boolean.class)
                    .newInstance(nodes, secure);
        } catch (InvocationTargetException e) {
            throw e.getCause() instanceof RuntimeException failure
                    ? failure
                    : new IllegalStateException("the nodes cannot be started", e.getCause());
        } catch (IOException | ReflectiveOperationException e) {
            throw new IllegalStateException("the nodes cannot be started from " + jar, e);
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /**
     * An isolated class loader. It shares only {@link TestNodes} and its exception with the class path of the tests.
     */
    private static final class Loader extends URLClassLoader {
        private static final Set<String> SHARED = Set.of(TestNodes.class.getName(), TestNodes.Failure.class.getName());

        Loader(URL[] classPath) {
            super("raftlog-nodes", classPath, ClassLoader.getPlatformClassLoader());
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            return SHARED.contains(name) ? NodeClasses.class.getClassLoader().loadClass(name) : super.findClass(name);
        }
    }
}

package io.raftlog.raft.workaround;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Objects;
import org.apache.ratis.thirdparty.com.google.common.base.Throwables;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads and replaces private parts of Ratis by reflection, for the workarounds of this package. Each method throws an {@link
 * IllegalStateException} that names the missing part if this version of Ratis is not supported.
 */
final class RatisInternals {
    private RatisInternals() {}

    /** Returns a class of Ratis' server implementation. */
    static Class<?> type(String name) {
        return reflect(() -> Class.forName("org.apache.ratis.server.impl." + name));
    }

    static Object get(Object owner, String name) {
        return get(owner.getClass(), owner, name);
    }

    static Object get(Class<?> declaring, Object owner, String name) {
        return reflect(() -> field(declaring, name).get(owner));
    }

    static void set(Object owner, String name, Object value) {
        set(owner.getClass(), owner, name, value);
    }

    static void set(Class<?> declaring, Object owner, String name, Object value) {
        try {
            field(declaring, name).set(owner, value);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(
                    "the JVM does not let raftlog set a final field of Ratis; start it with --enable-final-field-mutation=ALL-UNNAMED, as bin/raftlog does",
                    e);
        }
    }

    private static Field field(Class<?> declaring, String name) {
        Field field = reflect(() -> declaring.getDeclaredField(name));
        field.setAccessible(true);
        return field;
    }

    /** Returns a method for repeated calls of {@link #invoke}. Inherited methods are not searched. */
    static Method method(Class<?> declaring, String name, Class<?>... parameters) {
        Method method = reflect(() -> declaring.getDeclaredMethod(name, parameters));
        method.setAccessible(true);
        return method;
    }

    /** Like {@link #invoke}, for a method that has a result. */
    static Object query(Method method, Object target, Object... arguments) {
        return Objects.requireNonNull(invoke(method, target, arguments));
    }

    /** Rethrows the unchecked exceptions of the method. */
    static @Nullable Object invoke(Method method, Object target, Object... arguments) {
        try {
            return method.invoke(target, arguments);
        } catch (ReflectiveOperationException e) {
            Throwables.throwIfUnchecked(Objects.requireNonNullElse(e.getCause(), e));
            throw new IllegalStateException("Ratis' " + method.getName() + " failed", e);
        }
    }

    private static <T> T reflect(CheckedSupplier<T, ReflectiveOperationException> lookup) {
        try {
            return lookup.get();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis is not supported: " + e, e);
        }
    }
}

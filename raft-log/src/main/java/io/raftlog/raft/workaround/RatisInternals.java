package io.raftlog.raft.workaround;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads and replaces private parts of Ratis by reflection, for the workarounds of this package. */
final class RatisInternals {
    private RatisInternals() {}

    static Object get(Object owner, String name) throws ReflectiveOperationException {
        return get(owner.getClass(), owner, name);
    }

    static Object get(Class<?> declaring, Object owner, String name) throws ReflectiveOperationException {
        return field(declaring, name).get(owner);
    }

    static void set(Object owner, String name, Object value) throws ReflectiveOperationException {
        set(owner.getClass(), owner, name, value);
    }

    static void set(Class<?> declaring, Object owner, String name, Object value) throws ReflectiveOperationException {
        try {
            field(declaring, name).set(owner, value);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(
                    "the JVM does not let raftlog set a final field of Ratis; start it with --enable-final-field-mutation=ALL-UNNAMED, as bin/raftlog does",
                    e);
        }
    }

    /** Calls a method, found by its name and parameter count. Inherited methods are not searched. */
    static @Nullable Object call(Object target, String name, Object... arguments) throws ReflectiveOperationException {
        Method method = Arrays.stream(target.getClass().getDeclaredMethods())
                .filter(each -> each.getName().equals(name) && each.getParameterCount() == arguments.length)
                .findFirst()
                .orElseThrow(() -> new NoSuchMethodException(target.getClass() + "." + name));
        method.setAccessible(true);
        return method.invoke(target, arguments);
    }

    private static Field field(Class<?> declaring, String name) throws ReflectiveOperationException {
        Field field = declaring.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /** Returns a method for repeated calls of {@link #invoke}. Inherited methods are not searched. */
    static Method method(Class<?> declaring, String name, Class<?>... parameters) throws NoSuchMethodException {
        Method method = declaring.getDeclaredMethod(name, parameters);
        method.setAccessible(true);
        return method;
    }

    /** Like {@link #invoke}, for a method that has a result. */
    static Object query(Method method, Object target, Object... arguments) {
        return Objects.requireNonNull(invoke(method, target, arguments));
    }

    static @Nullable Object invoke(Method method, Object target, Object... arguments) {
        try {
            return method.invoke(target, arguments);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Ratis' " + method.getName() + " failed", e);
        }
    }
}

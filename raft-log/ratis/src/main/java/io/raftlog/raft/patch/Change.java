package io.raftlog.raft.patch;

import java.util.List;

/**
 * A change to a class file. A name stands for all members that have it.
 *
 * <p>Immutable.
 */
sealed interface Change {
    /** The internal name of the class. */
    String type();

    /** Makes a class public, and these members too. Fields stay final unless they are {@link Assignable}. */
    record Open(String type, List<String> members) implements Change {}

    /** Makes a field public, and lets other classes replace its value. */
    record Assignable(String type, String field) implements Change {}

    /** A change to the code of a method. It names a called method alone, or after the internal name of its class and a dot. */
    sealed interface OfCode extends Change {
        Method method();

        @Override
        default String type() {
            return method().type();
        }
    }

    /** Removes the calls of a method from another. A call's result becomes zero or null. */
    record Omit(Method method, String called) implements OfCode {}

    /** Replaces the calls of a method by calls of one of the {@link Hooks}, which gets the receiver and the arguments. */
    record Redirect(Method method, String called, String hook) implements OfCode {}

    /** Replaces the code of a static method by a call of another one with the same signature. */
    record Delegate(Method method, String targetType, String target) implements OfCode {}

    /** @param checksum of the instructions that the change was written for; it also selects among overloads */
    record Method(String type, String name, int checksum) {}
}

package io.raftlog.raft.simulation;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a public static method that simulated code calls in place of the method with the same name and parameters in another class. The
 * receiver, if any, is its first parameter. A stand-in named {@code construct} replaces a constructor.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface StandIn {
    /** The class that the replaced calls name. */
    Class<?> value();
}

package io.raftlog.tier;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs with {@code mvn -P full verify} alone. Every test without a mark runs with {@code mvn verify}, too.
 *
 * <p>For a class or a method, of JUnit and of jqwik.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@org.junit.jupiter.api.Tag(Slow.TAG)
@net.jqwik.api.Tag(Slow.TAG)
public @interface Slow {
    /** What Surefire leaves out, unless the profile is on. */
    String TAG = "slow";

    /** What takes the time. */
    String value();
}

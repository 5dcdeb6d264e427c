package io.raftlog.tier;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a test that runs with {@code mvn -P full verify}, but not with a plain {@code mvn verify}.
 *
 * <p>Applies to classes and methods, in both JUnit and jqwik.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@org.junit.jupiter.api.Tag(Slow.TAG)
@net.jqwik.api.Tag(Slow.TAG)
public @interface Slow {
    /** The tag that Surefire excludes unless the profile is active. */
    String TAG = "slow";

    /** Why the test is slow. */
    String value();
}

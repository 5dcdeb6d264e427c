package io.raftlog.tier;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a test that runs only with {@code mvn -P long verify} and in one shard of {@code .ci/shard}, and not in CI. Use
 * it for tests that take minutes, use random seeds, or need large programs. Takes precedence over {@link Slow}.
 *
 * <p>Applies to classes and methods, in both JUnit and jqwik.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@org.junit.jupiter.api.Tag(LongRunning.TAG)
@net.jqwik.api.Tag(LongRunning.TAG)
public @interface LongRunning {
    /** The tag that the profile selects and the other tiers exclude. */
    String TAG = "long";

    /** Why CI does not run the test. */
    String value();
}

package io.raftlog.tier;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterContainer;

/** Tests that {@link PropertySettings} applies the build's settings to properties. */
class PropertySettingsProperties {
    private static final int TRIES = 500;
    private static final List<Long> FIRST = new ArrayList<>();
    private static final List<Long> SECOND = new ArrayList<>();

    @Property(tries = TRIES)
    void first(@ForAll long any) {
        FIRST.add(any);
    }

    @Property(tries = TRIES)
    void second(@ForAll long any) {
        SECOND.add(any);
    }

    @AfterContainer
    static void triesAndSeedAreThoseOfTheBuild() {
        assertThat(FIRST).hasSize(TRIES * Integer.getInteger("raftlog.tries.percent", 100) / 100);
        assertThat(FIRST.equals(SECOND))
                .as("two properties get the same values")
                .isEqualTo(!System.getProperty("raftlog.seed", "").isEmpty());
    }
}

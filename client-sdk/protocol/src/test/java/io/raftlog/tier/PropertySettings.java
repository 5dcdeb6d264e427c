package io.raftlog.tier;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Applies the tier's settings to every property. jqwik finds this class by its service file.
 *
 * <ul>
 *   <li>{@code raftlog.tries.percent}: the percentage of each property's tries to run. At least {@value #MIN_TRIES}
 *       tries run.
 *   <li>{@code raftlog.seed}: the seed of each property that declares none. If it is empty, seeds are random.
 * </ul>
 *
 * <p>Without the settings, as in an IDE, a property gets all its tries and a random seed.
 */
public final class PropertySettings implements AroundPropertyHook {
    private static final int MIN_TRIES = 20;
    private static final int JQWIK_DEFAULT = 1_000;
    private static final int PERCENT = Integer.getInteger("raftlog.tries.percent", 100);
    private static final String SEED = System.getProperty("raftlog.seed", "");

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        PropertyAttributes attributes = context.attributes();
        int tries = attributes.tries().orElse(JQWIK_DEFAULT);
        // Leave a jqwik example at its single try. It must not be repeated, because fields are not reset between tries.
        if (tries > 1) {
            attributes.setTries(Math.max(Math.min(tries, MIN_TRIES), tries * PERCENT / 100));
        }
        if (!SEED.isEmpty() && attributes.seed().isEmpty()) {
            attributes.setSeed(SEED);
        }
        return property.execute();
    }

    /**
     * Propagates the hook to all properties. By default, a hook loaded from a service file applies only to the engine.
     */
    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }
}

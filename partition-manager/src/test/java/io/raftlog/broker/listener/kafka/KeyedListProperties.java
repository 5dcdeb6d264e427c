package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocolCollection;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashMultiCollection;

/**
 * Compares raftlog's replacements of Kafka's {@code ImplicitLinkedHashCollection} classes with the originals in
 * kafka-clients.
 */
class KeyedListProperties {
    private static final ClassLoader KAFKA = new URLClassLoader(
            new URL[] {location(JoinGroupRequestProtocol.class), location(KeyedListProperties.class)},
            ClassLoader.getPlatformClassLoader());

    /** Applies random operations to both kinds of list, and returns the observed results. */
    public record Operations(long seed) implements Callable<List<String>> {
        @Override
        public List<String> call() {
            var random = new Random(seed);
            var multi = new JoinGroupRequestProtocolCollection();
            var distinct = new ImplicitLinkedHashCollection<JoinGroupRequestProtocol>();
            List<String> seen = new ArrayList<>();
            for (int step = 0; step < 100; step++) {
                // "Aa" and "BB" have the same hash code.
                var key = new JoinGroupRequestProtocol()
                        .setName((random.nextBoolean() ? "Aa" : "BB") + random.nextInt(10))
                        .setMetadata(new byte[] {(byte) step});
                ImplicitLinkedHashCollection<JoinGroupRequestProtocol> list = random.nextBoolean() ? multi : distinct;
                JoinGroupRequestProtocol member =
                        list.isEmpty() ? key : list.valuesList().get(random.nextInt(list.size()));
                Object result = switch (random.nextInt(12)) {
                    case 0 -> list.remove(member) && list.add(member);
                    case 1 -> list.removeIf(key::elementKeysAreEqual);
                    case 2 -> distinct.valuesSet().remove(key);
                    case 3 -> multi.add(member);
                    case 4 -> multi.duplicate().equals(multi);
                    case 5 -> {
                        list.sort(Comparator.comparing(JoinGroupRequestProtocol::name));
                        yield list.hashCode();
                    }
                    default -> list.add(key);
                };
                seen.add(result + " " + list + list.contains(key) + list.find(key) + multi.findAll(key));
            }
            return seen;
        }
    }

    @Property(tries = 200)
    void operationsHaveTheSameResults(@ForAll long seed) throws Exception {
        var original = (Callable<?>) KAFKA.loadClass(Operations.class.getName())
                .getConstructor(long.class)
                .newInstance(seed);

        assertThat(new Operations(seed).call()).isEqualTo(original.call());
    }

    /**
     * Fails if a new version of Kafka adds a method or field that the replacements lack, because Kafka's other classes
     * might use it.
     */
    @Example
    void theReplacementsAreInEffectAndHaveAllPublicMembers() throws ClassNotFoundException {
        for (Class<?> own : List.of(
                ImplicitLinkedHashCollection.class,
                ImplicitLinkedHashCollection.Element.class,
                ImplicitLinkedHashMultiCollection.class)) {
            Class<?> original = KAFKA.loadClass(own.getName());

            assertThat(location(own).getPath()).isNotEqualTo(location(original).getPath());
            assertThat(members(own)).containsAll(members(original));
        }
    }

    private static List<String> members(Class<?> type) {
        return Stream.of(type.getDeclaredConstructors(), type.getDeclaredMethods(), type.getDeclaredFields())
                .flatMap(Arrays::stream)
                .filter(member -> Modifier.isPublic(member.getModifiers()))
                .map(Object::toString)
                .toList();
    }

    private static URL location(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }
}

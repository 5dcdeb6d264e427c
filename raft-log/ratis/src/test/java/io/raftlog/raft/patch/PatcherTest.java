package io.raftlog.raft.patch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.patch.Change.Method;
import io.raftlog.raft.patch.Change.Omit;
import io.raftlog.raft.patch.Change.Open;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.util.List;
import java.util.Objects;
import java.util.function.IntSupplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;

class PatcherTest {
    private static final String COUNTER = Counter.class.getName().replace('.', '/');

    public static final class Counter implements IntSupplier {
        private int count = 1;

        @Override
        public int getAsInt() {
            add(2, "ignored");
            return count;
        }

        int add(long amount, String reason) {
            count += (int) amount;
            return count;
        }
    }

    @Test
    void anOmittedCallIsNotMade() throws Exception {
        var patcher = new Patcher(List.of(new Omit(getAsInt(), "add")));

        byte[] patched = patcher.patch(original());

        assertThat(patcher.problems()).isEmpty();
        assertThat(((IntSupplier) load(patched).getConstructor().newInstance()).getAsInt())
                .isEqualTo(1);
    }

    @Test
    void everyChangeThatDoesNotFitIsReported() throws Exception {
        Method expected = getAsInt();
        var patcher = new Patcher(List.of(
                new Omit(new Method(COUNTER, "getAsInt", expected.checksum() + 1), "add"),
                new Omit(expected, "subtract"),
                new Open(COUNTER, List.of("count", "total")),
                new Open("io/raftlog/Gone", List.of())));

        patcher.patch(original());

        assertThat(patcher.problems())
                .satisfiesExactly(
                        other -> assertThat(other).contains("0x%08X".formatted(expected.checksum())),
                        call -> assertThat(call).endsWith("does not call subtract"),
                        member -> assertThat(member).endsWith("has no member total"),
                        type -> assertThat(type).isEqualTo("there is no class io/raftlog/Gone"));
    }

    @Test
    void positionsAreEqualWithoutBeingInterned() {
        assertThat(TermIndex.valueOf(2, 7)).isEqualTo(TermIndex.valueOf(2, 7)).isNotSameAs(TermIndex.valueOf(2, 7));
    }

    private static Method getAsInt() throws IOException {
        return ClassFile.of().parse(original()).methods().stream()
                .filter(method -> method.methodName().equalsString("getAsInt"))
                .map(method -> new Method(COUNTER, "getAsInt", Patcher.checksum(method)))
                .findAny()
                .orElseThrow();
    }

    private static byte[] original() throws IOException {
        try (InputStream in = Objects.requireNonNull(Counter.class.getResourceAsStream("/" + COUNTER + ".class"))) {
            return in.readAllBytes();
        }
    }

    private static Class<?> load(byte[] bytes) {
        return new ClassLoader() {
            Class<?> define() {
                return defineClass(null, bytes, 0, bytes.length);
            }
        }.define();
    }
}

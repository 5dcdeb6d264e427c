package io.raftlog.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Checks that each mutant's target code and its detecting tests still exist. This check takes a second, so it runs in
 * CI. {@link MutantsTest}, which takes minutes, checks that the mutants are actually detected.
 */
class MutantPlacesTest {
    static Stream<Mutant> mutants() {
        return Mutants.ALL.stream();
    }

    static Stream<Detector> detectors() {
        return Mutants.ALL.stream().flatMap(mutant -> mutant.detectors().stream());
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void everyChangeApplies(Mutant mutant) throws IOException {
        assertThat(missing(mutant)).isEmpty();
    }

    @Test
    void aChangeWithoutATargetIsReported() throws IOException {
        assertThat(missing(Mutants.GONE))
                .anyMatch(
                        line -> line.startsWith("found no target for io.raftlog.partition.ProducerSequence.admitted"));
    }

    private static List<String> missing(Mutant mutant) throws IOException {
        var agent = new MutationAgent(mutant.changes());
        Set<String> types = new HashSet<>();
        for (Change change : mutant.changes()) {
            if (types.add(change.type())) {
                String name = change.type().replace('.', '/');
                try (InputStream bytes = MutationAgent.class.getClassLoader().getResourceAsStream(name + ".class")) {
                    assertThat(bytes).as(change.type()).isNotNull();
                    agent.transform(null, name, null, null, bytes.readAllBytes());
                }
            }
        }
        return agent.missing();
    }

    @ParameterizedTest
    @MethodSource("detectors")
    void everyDetectorExists(Detector detector) throws IOException {
        Path type = detector.module().testClasses().resolve(detector.testClass().replace('.', '/') + ".class");

        assertThat(methodsOf(type)).contains(detector.method());
    }

    private static Set<String> methodsOf(Path type) throws IOException {
        Set<String> methods = new HashSet<>();
        new ClassReader(Files.readAllBytes(type))
                .accept(
                        new ClassVisitor(Opcodes.ASM9) {
                            @Override
                            public @Nullable MethodVisitor visitMethod(
                                    int access,
                                    String name,
                                    String descriptor,
                                    @Nullable String signature,
                                    String @Nullable [] exceptions) {
                                methods.add(name);
                                return null;
                            }
                        },
                        ClassReader.SKIP_CODE);
        return methods;
    }

    @Test
    void everyNumberHasAMutantAndIdsAreUnique() {
        assertThat(Mutants.ALL).extracting(Mutant::id).doesNotHaveDuplicates();
        assertThat(Mutants.ALL).extracting(mutant -> mutant.id().split("-")[0]).containsAll(Mutants.NUMBERS);
    }
}

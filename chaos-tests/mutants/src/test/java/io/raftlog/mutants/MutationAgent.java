package io.raftlog.mutants;

import java.io.IOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * The Java agent that changes the classes of one mutant as they are loaded. {@link #unapplied} reports changes whose
 * target no longer exists, because a mutant that was not applied proves nothing.
 *
 * <p>Thread-safe.
 */
final class MutationAgent implements ClassFileTransformer {
    private static volatile @Nullable MutationAgent instance;

    private final List<Change> changes;
    private final AtomicIntegerArray matches;
    private final List<String> failures = new CopyOnWriteArrayList<>();

    MutationAgent(List<Change> changes) {
        this.changes = List.copyOf(changes);
        this.matches = new AtomicIntegerArray(changes.size());
    }

    /** @param mutantId the mutant to apply */
    public static void premain(String mutantId, Instrumentation instrumentation) {
        MutationAgent agent = new MutationAgent(Mutants.ofId(mutantId).changes());
        instance = agent;
        instrumentation.addTransformer(agent);
    }

    /** The changes of this JVM's mutant that were not applied, with the reasons; empty without a mutant. */
    static List<String> unapplied() {
        MutationAgent agent = instance;
        return agent == null ? List.of() : agent.missing();
    }

    /** The changes that matched nothing in the classes transformed so far, with the reasons. */
    List<String> missing() {
        List<String> missing = new ArrayList<>(failures);
        for (int i = 0; i < changes.size(); i++) {
            if (matches.get(i) == 0) {
                missing.add("found no target for " + changes.get(i));
            }
        }
        return missing;
    }

    @Override
    public byte @Nullable [] transform(
            @Nullable ClassLoader loader,
            String internalName,
            @Nullable Class<?> redefined,
            @Nullable ProtectionDomain domain,
            byte[] bytes) {
        String name = internalName.replace('/', '.');
        if (changes.stream().noneMatch(change -> change.type().equals(name))) {
            return null;
        }
        try {
            return mutate(name, bytes);
        } catch (IOException | RuntimeException e) {
            // Record the failure, because the JVM silently ignores exceptions from a transformer.
            failures.add(name + ": " + e);
            return null;
        }
    }

    private byte[] mutate(String name, byte[] bytes) throws IOException {
        byte[] mutated = bytes;
        for (int i = 0; i < changes.size(); i++) {
            if (changes.get(i).type().equals(name)) {
                ClassReader reader = new ClassReader(mutated);
                ClassWriter writer = new ClassWriter(reader, ClassWriter.COMPUTE_MAXS);
                reader.accept(new InClass(writer, i), 0);
                mutated = writer.toByteArray();
            }
        }
        return mutated;
    }

    private final class InClass extends ClassVisitor {
        private final int number;
        private final Replacement replacement;
        private String type = "";

        InClass(ClassVisitor next, int number) throws IOException {
            super(Opcodes.ASM9, next);
            this.number = number;
            this.replacement = Replacement.of(changes.get(number));
        }

        @Override
        public void visit(
                int version,
                int access,
                String name,
                @Nullable String signature,
                @Nullable String superName,
                String @Nullable [] interfaces) {
            type = name;
            super.visit(version, access, name, signature, superName, interfaces);
        }

        @Override
        public @Nullable MethodVisitor visitMethod(
                int access,
                String name,
                String descriptor,
                @Nullable String signature,
                String @Nullable [] exceptions) {
            MethodVisitor next = super.visitMethod(access, name, descriptor, signature, exceptions);
            Change change = changes.get(number);
            if (next == null || !change.appliesTo(name)) {
                return next;
            }
            boolean isStatic = (access & Opcodes.ACC_STATIC) != 0;
            if (change.kind() != Change.Kind.WHOLE) {
                return new InMethod(next, isStatic);
            }
            if (!name.equals(change.method())) {
                return next;
            }
            matches.incrementAndGet(number);
            replacement.asBody(next, type, isStatic, descriptor);
            return null;
        }

        private final class InMethod extends MethodVisitor {
            private final boolean isStatic;

            InMethod(MethodVisitor next, boolean isStatic) {
                super(Opcodes.ASM9, next);
                this.isStatic = isStatic;
            }

            @Override
            public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean ofInterface) {
                if (isTarget(Change.Kind.CALL, owner, name)) {
                    matches.incrementAndGet(number);
                    replacement.ofCall(mv, opcode, owner, descriptor, isStatic ? "" : type);
                } else {
                    super.visitMethodInsn(opcode, owner, name, descriptor, ofInterface);
                }
            }

            @Override
            public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
                if (opcode == Opcodes.GETFIELD && isTarget(Change.Kind.FIELD, owner, name)) {
                    matches.incrementAndGet(number);
                    replacement.ofRead(mv, owner, descriptor, isStatic ? "" : type);
                } else {
                    super.visitFieldInsn(opcode, owner, name, descriptor);
                }
            }

            private boolean isTarget(Change.Kind kind, String owner, String name) {
                Change change = changes.get(number);
                return change.kind() == kind
                        && change.member().equals(name)
                        && change.owner().equals(owner.replace('/', '.'));
            }
        }
    }
}

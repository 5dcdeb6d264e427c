package io.raftlog.raft.simulation;

import io.raftlog.raft.transport.PortStandIns;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.DynamicCallSiteDesc;
import java.lang.constant.MethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Loads raftlog and Ratis a second time, with their calls of the clock, of threads, of random numbers and of the network going to
 * {@link StandIn}s. So the simulation runs the code that is shipped, which needs no seam for it.
 *
 * <p>Thread-safe.
 */
final class SimulationLoader extends ClassLoader {
    private static final List<Class<?>> STAND_INS = List.of(JdkStandIns.class, HostStandIns.class, PortStandIns.class);

    /** @param parameters includes the receiver, unless the method is static or a constructor */
    private record Call(ClassDesc owner, String name, List<ClassDesc> parameters) {}

    private final Map<Call, DirectMethodHandleDesc> standIns = new HashMap<>();

    /** The owners and names of those calls, as a constant pool has them. */
    private final Set<String> replaced = new HashSet<>();

    private final ClassFile format = ClassFile.of(ClassFile.ClassHierarchyResolverOption.of(
            ClassHierarchyResolver.ofClassLoading(getParent()).cached()));

    SimulationLoader() {
        super("simulation", SimulationLoader.class.getClassLoader());
        for (Class<?> type : STAND_INS) {
            for (Method method : type.getDeclaredMethods()) {
                StandIn standIn = method.getAnnotation(StandIn.class);
                if (standIn != null) {
                    add(standIn.value(), method);
                }
            }
        }
    }

    private void add(Class<?> owner, Method standIn) {
        String name = standIn.getName().equals("construct") ? ConstantDescs.INIT_NAME : standIn.getName();
        MethodTypeDesc type = MethodType.methodType(standIn.getReturnType(), standIn.getParameterTypes())
                .describeConstable()
                .orElseThrow();
        standIns.put(
                new Call(ClassDesc.of(owner.getName()), name, type.parameterList()),
                MethodHandleDesc.ofMethod(
                        DirectMethodHandleDesc.Kind.STATIC,
                        ClassDesc.of(standIn.getDeclaringClass().getName()),
                        standIn.getName(),
                        type));
        replaced.add(owner.getName().replace('.', '/') + name);
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!isSimulated(name)) {
            return getParent().loadClass(name);
        }
        Class<?> loaded = findLoadedClass(name);
        return loaded == null ? findClass(name) : loaded;
    }

    private static boolean isSimulated(String name) {
        return name.startsWith("io.raftlog.")
                || (name.startsWith("org.apache.ratis.")
                        && !name.startsWith("org.apache.ratis.thirdparty.")
                        && !name.startsWith("org.apache.ratis.proto."));
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        try (InputStream file = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (file == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] bytes = isSimulator(name) ? file.readAllBytes() : redirect(file.readAllBytes());
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private static boolean isSimulator(String name) {
        return name.startsWith(SimulationLoader.class.getPackageName())
                || name.startsWith(PortStandIns.class.getName());
    }

    private byte[] redirect(byte[] original) {
        ClassModel type = format.parse(original);
        for (PoolEntry entry : type.constantPool()) {
            if (entry instanceof MemberRefEntry member
                    && replaced.contains(member.owner().asInternalName() + member.name())) {
                return format.transformClass(
                        type,
                        ClassTransform.transformingMethodBodies(
                                method -> method.code().stream()
                                        .flatMap(code -> code.elementStream())
                                        .anyMatch(this::isRedirected),
                                this::redirect));
            }
        }
        return original;
    }

    private boolean isRedirected(CodeElement element) {
        return switch (element) {
            case InvokeInstruction call -> standInOf(call) != null;
            case InvokeDynamicInstruction lambda ->
                lambda.bootstrapArgs().stream().anyMatch(argument -> !argument.equals(redirect(argument)));
            default -> false;
        };
    }

    private void redirect(CodeBuilder code, CodeElement element) {
        DirectMethodHandleDesc standIn = element instanceof InvokeInstruction call ? standInOf(call) : null;
        if (standIn != null) {
            code.invokestatic(standIn.owner(), standIn.methodName(), standIn.invocationType());
            if (((InvokeInstruction) element).opcode() == Opcode.INVOKESPECIAL) {
                // Drops the two references to the object that was to be initialized.
                code.dup_x2().pop().pop2();
            }
        } else if (element instanceof InvokeDynamicInstruction lambda && isRedirected(lambda)) {
            code.invokedynamic(DynamicCallSiteDesc.of(
                    lambda.bootstrapMethod(),
                    lambda.name().stringValue(),
                    lambda.typeSymbol(),
                    lambda.bootstrapArgs().stream().map(this::redirect).toArray(ConstantDesc[]::new)));
        } else {
            code.with(element);
        }
    }

    /** Redirects a method reference. */
    private ConstantDesc redirect(ConstantDesc argument) {
        return argument instanceof DirectMethodHandleDesc method
                ? standIns.getOrDefault(
                        new Call(
                                method.owner(),
                                method.methodName(),
                                method.invocationType().parameterList()),
                        method)
                : argument;
    }

    private @Nullable DirectMethodHandleDesc standInOf(InvokeInstruction call) {
        String name = call.name().stringValue();
        boolean constructs = name.equals(ConstantDescs.INIT_NAME);
        if (!replaced.contains(call.owner().asInternalName() + name)
                || (call.opcode() == Opcode.INVOKESPECIAL && !constructs)) {
            return null;
        }
        ClassDesc owner = call.owner().asSymbol();
        MethodTypeDesc type = constructs || call.opcode() == Opcode.INVOKESTATIC
                ? call.typeSymbol()
                : call.typeSymbol().insertParameterTypes(0, owner);
        return standIns.get(new Call(owner, name, type.parameterList()));
    }
}

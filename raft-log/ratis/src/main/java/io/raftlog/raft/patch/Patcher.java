package io.raftlog.raft.patch;

import static java.lang.classfile.ClassFile.ACC_FINAL;
import static java.lang.classfile.ClassFile.ACC_PRIVATE;
import static java.lang.classfile.ClassFile.ACC_PROTECTED;
import static java.lang.classfile.ClassFile.ACC_PUBLIC;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.raft.patch.Change.Assignable;
import io.raftlog.raft.patch.Change.Delegate;
import io.raftlog.raft.patch.Change.OfCode;
import io.raftlog.raft.patch.Change.Omit;
import io.raftlog.raft.patch.Change.Open;
import io.raftlog.raft.patch.Change.Redirect;
import java.lang.classfile.AccessFlags;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassElement;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.attribute.InnerClassInfo;
import java.lang.classfile.attribute.InnerClassesAttribute;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * Applies {@link Change}s to class files, and reports those that did not find the code that they were written for.
 *
 * <p>Confined to one thread.
 */
final class Patcher {
    private final ClassFile format = ClassFile.of(ClassFile.ClassHierarchyResolverOption.of(
            ClassHierarchyResolver.ofResourceParsing(Patcher.class.getClassLoader())
                    .cached()));
    private final List<Change> changes;
    private final Set<String> seen = new HashSet<>();
    private final List<String> problems = new ArrayList<>();

    Patcher(List<Change> changes) {
        this.changes = changes;
    }

    /** Returns the class file with its changes. */
    byte[] patch(byte[] original) {
        ClassModel type = format.parse(original);
        String name = type.thisClass().asInternalName();
        List<Change> own = changesOf(name).toList();
        // The compiler takes the visibility of a nested class from any class file that mentions it.
        boolean mentionsOpenClass = type.findAttribute(Attributes.innerClasses()).stream()
                .flatMap(nested -> nested.classes().stream())
                .anyMatch(this::isOpen);
        if (own.isEmpty() && !mentionsOpenClass) {
            return original;
        }
        seen.add(name);
        own.forEach(change -> check(type, change));
        byte[] patched = format.transformClass(type, (builder, element) -> transform(builder, element, own));
        format.verify(patched).forEach(error -> problems.add(name + ": " + error.getMessage()));
        return patched;
    }

    /** What was not as expected. Call this after the last class. */
    List<String> problems() {
        return Stream.concat(
                        problems.stream(),
                        changes.stream()
                                .filter(change -> !seen.contains(change.type()))
                                .map(change -> "there is no class " + change.type()))
                .distinct()
                .toList();
    }

    private Stream<Change> changesOf(String type) {
        return changes.stream().filter(change -> change.type().equals(type));
    }

    private boolean isOpen(InnerClassInfo nested) {
        return changesOf(nested.innerClass().asInternalName()).anyMatch(Open.class::isInstance);
    }

    private void check(ClassModel type, Change change) {
        switch (change) {
            case Open open -> open.members().forEach(member -> requireMember(type, member));
            case Assignable assignable -> requireMember(type, assignable.field());
            case Omit omit -> requireCode(type, omit, omit.called());
            case Redirect redirect -> requireCode(type, redirect, redirect.called());
            case Delegate delegate -> requireCode(type, delegate, "");
        }
    }

    private void requireMember(ClassModel type, String name) {
        if (type.fields().stream().noneMatch(field -> field.fieldName().equalsString(name))
                && methods(type, name).findAny().isEmpty()) {
            problems.add(type.thisClass().asInternalName() + " has no member " + name);
        }
    }

    /** @param called empty if the change needs no call */
    private void requireCode(ClassModel type, OfCode change, String called) {
        String name = change.type() + "." + change.method().name();
        List<MethodModel> overloads = methods(type, change.method().name()).toList();
        List<MethodModel> expected =
                overloads.stream().filter(method -> isTarget(method, change)).toList();
        if (expected.size() != 1) {
            problems.add(name
                    + " is not the code that its change was written for. Review the change, and give it one of"
                    + " these checksums: "
                    + overloads.stream()
                            .map(method -> "0x%08X for %s".formatted(checksum(method), method.methodType()))
                            .toList());
        } else if (!called.isEmpty() && code(expected.getFirst()).noneMatch(element -> calls(element, called))) {
            problems.add(name + " does not call " + called);
        }
    }

    private static Stream<MethodModel> methods(ClassModel type, String name) {
        return type.methods().stream().filter(method -> method.methodName().equalsString(name));
    }

    private static boolean isTarget(MethodModel method, OfCode change) {
        return method.methodName().equalsString(change.method().name())
                && checksum(method) == change.method().checksum();
    }

    private static Stream<CodeElement> code(MethodModel method) {
        return method.code().stream().flatMap(CodeModel::elementStream);
    }

    private static boolean calls(CodeElement element, String name) {
        return element instanceof InvokeInstruction call
                && (call.name().equalsString(name) || (call.owner().asInternalName() + "." + call.name()).equals(name));
    }

    /** Covers the instructions, and the members and constants that they name, but not line numbers or positions in the constant pool. */
    static int checksum(MethodModel method) {
        var crc = new CRC32();
        code(method)
                .map(element -> switch (element) {
                    case InvokeInstruction call -> call.owner().asInternalName() + call.name() + call.type();
                    case FieldInstruction field -> field.opcode().name() + field.name();
                    case ConstantInstruction constant ->
                        constant.constantValue().toString();
                    case Instruction other -> other.opcode().name();
                    default -> "";
                })
                .forEach(text -> crc.update(text.getBytes(UTF_8)));
        return (int) crc.getValue();
    }

    private void transform(ClassBuilder type, ClassElement element, List<Change> own) {
        switch (element) {
            case AccessFlags flags
            when own.stream().anyMatch(Open.class::isInstance) -> type.withFlags(asPublic(flags.flagsMask()));
            case InnerClassesAttribute nested ->
                type.with(InnerClassesAttribute.of(nested.classes().stream()
                        .map(each -> isOpen(each)
                                ? InnerClassInfo.of(
                                        each.innerClass(),
                                        each.outerClass(),
                                        each.innerName(),
                                        asPublic(each.flagsMask()))
                                : each)
                        .toList()));
            case FieldModel field ->
                type.transformField(field, (builder, part) -> {
                    if (part instanceof AccessFlags flags) {
                        builder.withFlags(flagsOf(field.fieldName().stringValue(), flags.flagsMask(), own));
                    } else {
                        builder.with(part);
                    }
                });
            case MethodModel method -> transform(type, method, own);
            default -> type.with(element);
        }
    }

    private static void transform(ClassBuilder type, MethodModel method, List<Change> own) {
        List<Change> ofCode = own.stream()
                .filter(change -> change instanceof OfCode code && isTarget(method, code))
                .toList();
        type.transformMethod(method, (builder, part) -> {
            switch (part) {
                case AccessFlags flags ->
                    builder.withFlags(flagsOf(method.methodName().stringValue(), flags.flagsMask(), own));
                case CodeModel _
                when !ofCode.isEmpty() && ofCode.getFirst() instanceof Delegate delegate ->
                    builder.withCode(code -> delegate(code, method.methodTypeSymbol(), delegate));
                case CodeModel before
                when !ofCode.isEmpty() ->
                    builder.transformCode(before, (code, element) -> replaceCall(code, element, ofCode));
                default -> builder.with(part);
            }
        });
    }

    private static int flagsOf(String member, int flags, List<Change> own) {
        if (own.stream()
                .anyMatch(change -> change instanceof Assignable(var _, String field) && field.equals(member))) {
            return asPublic(flags) & ~ACC_FINAL;
        }
        return own.stream()
                        .anyMatch(change ->
                                change instanceof Open open && open.members().contains(member))
                ? asPublic(flags)
                : flags;
    }

    private static int asPublic(int flags) {
        return (flags & ~(ACC_PRIVATE | ACC_PROTECTED)) | ACC_PUBLIC;
    }

    private static void delegate(CodeBuilder code, MethodTypeDesc signature, Delegate change) {
        for (int i = 0; i < signature.parameterCount(); i++) {
            code.loadLocal(TypeKind.from(signature.parameterType(i)), code.parameterSlot(i));
        }
        code.invokestatic(ClassDesc.ofInternalName(change.targetType()), change.target(), signature)
                .return_(TypeKind.from(signature.returnType()));
    }

    private static void replaceCall(CodeBuilder code, CodeElement element, List<Change> changes) {
        for (Change change : changes) {
            if (change instanceof Omit omit && calls(element, omit.called())) {
                omit(code, (InvokeInstruction) element);
                return;
            }
            if (change instanceof Redirect redirect && calls(element, redirect.called())) {
                code.invokestatic(ClassDesc.of(Hooks.class.getName()), redirect.hook(), signatureOf(redirect.hook()));
                return;
            }
        }
        code.with(element);
    }

    private static void omit(CodeBuilder code, InvokeInstruction call) {
        for (ClassDesc parameter : call.typeSymbol().parameterList().reversed()) {
            code.with(StackInstruction.of(TypeKind.from(parameter).slotSize() == 2 ? Opcode.POP2 : Opcode.POP));
        }
        if (call.opcode() != Opcode.INVOKESTATIC) {
            code.pop();
        }
        switch (TypeKind.from(call.typeSymbol().returnType()).asLoadable()) {
            case VOID -> {}
            case INT -> code.iconst_0();
            case REFERENCE -> code.aconst_null();
            default -> throw new IllegalArgumentException("no result for the omitted call of " + call.name());
        }
    }

    private static MethodTypeDesc signatureOf(String hook) {
        return Arrays.stream(Hooks.class.getMethods())
                .filter(method -> method.getName().equals(hook))
                .findAny()
                .flatMap(method -> MethodType.methodType(method.getReturnType(), method.getParameterTypes())
                        .describeConstable())
                .orElseThrow(() -> new IllegalArgumentException("there is no hook " + hook));
    }
}

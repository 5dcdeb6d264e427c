package io.raftlog.tools.admin.schema;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;
import com.squareup.wire.schema.internal.parser.TypeElement;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Parses a {@code .proto} file into the parts of its descriptor that decoding needs. Protobuf links the types later. */
final class ProtoSource {
    private static final Set<String> SCALARS = Set.of(
            "double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes"
                    .split(" "));

    private ProtoSource() {}

    /** @param source the file's text, or its descriptor in Base64, as some serializers register it */
    static FileDescriptorProto parse(String name, String source) throws IOException {
        if (!source.contains(";") && !source.contains("{")) {
            return FileDescriptorProto.parseFrom(Base64.getDecoder().decode(source.strip())).toBuilder()
                    .setName(name)
                    .build();
        }
        ProtoFileElement parsed = ProtoParser.Companion.parse(Location.get(name), source);
        var file = FileDescriptorProto.newBuilder()
                .setName(name)
                .setSyntax(parsed.getSyntax() == Syntax.PROTO_3 ? "proto3" : "proto2")
                .addAllDependency(parsed.getImports())
                .addAllDependency(parsed.getPublicImports());
        if (parsed.getPackageName() != null) {
            file.setPackage(parsed.getPackageName());
        }
        for (TypeElement type : parsed.getTypes()) {
            if (type instanceof MessageElement message) {
                file.addMessageType(message(message));
            } else {
                file.addEnumType(enumeration((EnumElement) type));
            }
        }
        return file.build();
    }

    private static DescriptorProto message(MessageElement parsed) {
        var message = DescriptorProto.newBuilder().setName(parsed.getName());
        for (TypeElement type : parsed.getNestedTypes()) {
            if (type instanceof MessageElement nested) {
                message.addNestedType(message(nested));
            } else {
                message.addEnumType(enumeration((EnumElement) type));
            }
        }
        for (FieldElement each : parsed.getFields()) {
            if (each.getLabel() == Field.Label.OPTIONAL) {
                // A field of proto3 has presence only as the member of a oneof.
                addOneof(message, "_" + each.getName(), List.of(each));
            } else if (each.getType().startsWith("map<")) {
                addMap(message, each);
            } else {
                message.addField(
                        field(each.getName(), each.getTag(), each.getType(), each.getLabel() == Field.Label.REPEATED));
            }
        }
        parsed.getOneOfs().forEach(oneof -> addOneof(message, oneof.getName(), oneof.getFields()));
        return message.build();
    }

    private static void addOneof(DescriptorProto.Builder message, String name, List<FieldElement> members) {
        for (FieldElement each : members) {
            message.addField(field(each.getName(), each.getTag(), each.getType(), false)
                    .setOneofIndex(message.getOneofDeclCount()));
        }
        message.addOneofDeclBuilder().setName(name);
    }

    /** On the wire, a map is a repeated message with a key and a value. */
    private static void addMap(DescriptorProto.Builder message, FieldElement map) {
        String[] types = map.getType().split("[<,> ]+");
        String entry = map.getName() + "_Entry";
        message.addNestedTypeBuilder()
                .setName(entry)
                .addField(field("key", 1, types[1], false))
                .addField(field("value", 2, types[2], false))
                .getOptionsBuilder()
                .setMapEntry(true);
        message.addField(field(map.getName(), map.getTag(), entry, true));
    }

    private static FieldDescriptorProto.Builder field(String name, int number, String type, boolean repeated) {
        var field = FieldDescriptorProto.newBuilder()
                .setName(name)
                .setNumber(number)
                .setLabel(
                        repeated
                                ? FieldDescriptorProto.Label.LABEL_REPEATED
                                : FieldDescriptorProto.Label.LABEL_OPTIONAL);
        if (type.endsWith("google.protobuf.Any")) {
            // It is shown as Base64. Its type is rarely among the imports, and its nesting escapes the limit on depth.
            return field.setType(FieldDescriptorProto.Type.TYPE_BYTES);
        }
        return SCALARS.contains(type)
                ? field.setType(FieldDescriptorProto.Type.valueOf("TYPE_" + type.toUpperCase(Locale.ROOT)))
                : field.setTypeName(type);
    }

    private static EnumDescriptorProto enumeration(EnumElement parsed) {
        var type = EnumDescriptorProto.newBuilder().setName(parsed.getName());
        parsed.getConstants()
                .forEach(each -> type.addValueBuilder().setName(each.getName()).setNumber(each.getTag()));
        return type.build();
    }
}

package io.raftlog.tools.admin.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.util.JsonFormat;
import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** Converts Protobuf to its canonical JSON, with the field names of the schema. */
final class ProtobufDecoder implements JsonDecoder {
    /** The imports that registries resolve without a reference. The jars of Protobuf and gRPC have their sources. */
    private static final Pattern WELL_KNOWN = Pattern.compile("google/(protobuf|type)/(?!descriptor)[a-z_]+\\.proto");

    private final FileDescriptor file;
    private final JsonFormat.Printer printer;

    /** @param references the imported files by name, each after its own imports */
    ProtobufDecoder(String schema, Map<String, String> references) throws IOException {
        Map<String, FileDescriptor> linked = new LinkedHashMap<>();
        for (var reference : references.entrySet()) {
            link(reference.getKey(), reference.getValue(), linked);
        }
        file = link("schema", schema, linked);
        // Zeros are printed, or a filter such as /total=0 would match nothing.
        printer = JsonFormat.printer()
                .alwaysPrintFieldsWithNoPresence()
                .preservingProtoFieldNames()
                .omittingInsignificantWhitespace();
    }

    /** Links a file with all earlier ones. An import that is missing matters only if a field has a type of it. */
    private static FileDescriptor link(String name, String source, Map<String, FileDescriptor> linked)
            throws IOException {
        FileDescriptorProto parsed = ProtoSource.parse(name, source);
        for (String imported : parsed.getDependencyList()) {
            if (!linked.containsKey(imported) && WELL_KNOWN.matcher(imported).matches()) {
                try (InputStream in = ProtobufDecoder.class.getResourceAsStream("/" + imported)) {
                    if (in != null) {
                        link(imported, new String(in.readAllBytes(), UTF_8), linked);
                    }
                }
            }
        }
        try {
            FileDescriptor file = FileDescriptor.buildFrom(
                    parsed.toBuilder()
                            .clearPublicDependency()
                            .clearExtension()
                            .clearService()
                            .build(),
                    linked.values().toArray(FileDescriptor[]::new));
            linked.put(name, file);
            return file;
        } catch (DescriptorValidationException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** The payload begins with the path of its message in the file. An empty path stands for the first message. */
    @Override
    public void decode(byte[] bytes, int offset, Writer out) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(bytes, offset, bytes.length - offset);

        int depth = in.readSInt32();
        Descriptor type = file.getMessageTypes().get(depth == 0 ? 0 : in.readSInt32());
        for (int level = 1; level < depth; level++) {
            type = type.getNestedTypes().stream()
                    .filter(nested -> !nested.getOptions().getMapEntry())
                    .toList()
                    .get(in.readSInt32());
        }
        printer.appendTo(DynamicMessage.parseFrom(type, in), out);
    }
}

package io.raftlog.protocol;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;

/**
 * Counts the objects that parsing a protobuf message would create: elements of repeated fields, and unknown fields. A
 * size limit alone does not protect the heap, because two bytes on the wire can become a hundred bytes of objects.
 */
public final class MessageEntries {
    private MessageEntries() {}

    /**
     * @param max counting stops as soon as the count exceeds this number
     * @throws IOException if the bytes are not a message
     */
    public static int count(CodedInputStream in, Descriptor type, int max) throws IOException {
        int entries = 0;
        while (entries <= max && !in.isAtEnd()) {
            int tag = in.readTag();
            int wireType = WireFormat.getTagWireType(tag);
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            // If a field's wire type does not match the schema, the parser keeps the field as an unknown field.
            boolean known = field != null && field.getLiteType().getWireType() == wireType;
            entries += field != null && known && !field.isRepeated() ? 0 : 1;
            if (wireType == WireFormat.WIRETYPE_START_GROUP || wireType == WireFormat.WIRETYPE_END_GROUP) {
                throw new InvalidProtocolBufferException("proto3 has no groups");
            } else if (field != null && known && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                int outer = in.pushLimit(in.readRawVarint32());
                entries += count(in, field.getMessageType(), max - entries);
                in.popLimit(outer);
            } else if (field != null && field.isPackable() && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                int length = in.readRawVarint32();
                in.skipRawBytes(length);
                entries += length; // A packed element has at least one byte.
            } else {
                in.skipField(tag);
            }
        }
        return entries;
    }
}

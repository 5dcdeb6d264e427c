package io.raftlog.tools.admin.output;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.EnumNamingStrategies;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.EnumNaming;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.util.NameTransformer;

/**
 * A Jackson module that serializes the result types of the admin API, so that commands need no separate view classes. A
 * duration is written in milliseconds, and its name gets the suffix {@code Ms}. The mix-ins list the fields whose JSON
 * name differs.
 */
final class SdkJsonModule extends SimpleModule {
    private static final long serialVersionUID = 1L;

    interface PartitionFields {
        @JsonUnwrapped
        TopicPartition partition();

        @JsonProperty("first")
        Object firstOffset();

        @JsonProperty("end")
        Object endOffset();
    }

    interface LagFields extends PartitionFields {
        @JsonProperty("lag")
        Object records();
    }

    interface MoveFields extends PartitionFields {
        @JsonProperty("now")
        Object from();

        @JsonProperty("then")
        Object to();
    }

    interface ReplicaMoveFields {
        @JsonUnwrapped
        TopicPartition partition();

        @JsonProperty("state")
        Object phase();
    }

    @EnumNaming(EnumNamingStrategies.LowerCaseStrategy.class)
    interface LowerCase {}

    @EnumNaming(EnumNamingStrategies.SnakeCaseStrategy.class)
    interface SnakeCase {}

    SdkJsonModule() {
        setMixInAnnotation(ReplicaMove.class, ReplicaMoveFields.class);
        setMixInAnnotation(ReplicaMove.Phase.class, LowerCase.class);
        setMixInAnnotation(ReplicaMove.Reason.class, SnakeCase.class);
        setMixInAnnotation(GroupLag.Partition.class, LagFields.class);
        setMixInAnnotation(OffsetReset.Move.class, MoveFields.class);
        setSerializerModifier(new DurationFields());
    }

    private static final class DurationFields extends ValueSerializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> properties) {
            if (bean.getBeanClass().getPackageName().equals(Admin.class.getPackageName())) {
                properties.replaceAll(property -> isDuration(property.getType()) ? inMillis(property) : property);
            }
            return properties;
        }

        private static boolean isDuration(JavaType type) {
            return (type.hasRawClass(Optional.class) ? type.containedType(0) : type).hasRawClass(Duration.class);
        }

        private static BeanPropertyWriter inMillis(BeanPropertyWriter property) {
            BeanPropertyWriter renamed = property.rename(NameTransformer.simpleTransformer("", "Ms"));
            renamed.assignSerializer(new ValueSerializer<>() {
                @Override
                public void serialize(Object value, JsonGenerator out, SerializationContext context) {
                    Optional<?> duration = value instanceof Optional<?> optional ? optional : Optional.of(value);
                    if (duration.isPresent()) {
                        out.writeNumber(((Duration) duration.get()).toMillis());
                    } else {
                        out.writeNull();
                    }
                }
            });
            return renamed;
        }
    }
}

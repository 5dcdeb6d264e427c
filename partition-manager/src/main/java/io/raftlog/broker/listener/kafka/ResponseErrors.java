package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.Api;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first error in a response, for the request metrics, and abbreviates error messages. This class uses
 * reflection, because Kafka's messages have their errors at different depths, and have only the field name in common.
 */
final class ResponseErrors {
    /** For each message class, the getters of its error code and of its nested collections. */
    private static final ClassValue<List<Method>> GETTERS = new ClassValue<>() {
        @Override
        protected List<Method> computeValue(Class<?> type) {
            return Stream.of(type.getMethods())
                    .filter(method -> method.getParameterCount() == 0)
                    .filter(method -> method.getName().equals("errorCode")
                            || Collection.class.isAssignableFrom(method.getReturnType()))
                    .toList();
        }
    };

    /** Maps the getter name of each human-readable message field to the name of its setter. */
    private static final Map<String, String> MESSAGE_SETTERS =
            Map.of("errorMessage", "setErrorMessage", "statusDetail", "setStatusDetail");

    private ResponseErrors() {}

    /** Abbreviates the long error messages at any depth of a response. Returns whether it abbreviated any. */
    static boolean abbreviateMessages(Message message) {
        boolean changed = false;
        try {
            for (Method getter : message.getClass().getMethods()) {
                String setter = MESSAGE_SETTERS.get(getter.getName());
                if (setter != null && getter.invoke(message) instanceof String text) {
                    String abbreviated = KafkaErrors.abbreviate(text);
                    message.getClass().getMethod(setter, String.class).invoke(message, abbreviated);
                    changed |= abbreviated.length() < text.length();
                }
            }
            for (Method getter : GETTERS.get(message.getClass())) {
                if (getter.invoke(message) instanceof Collection<?> parts) {
                    for (Object part : parts) {
                        changed |= part instanceof Message nested && abbreviateMessages(nested);
                    }
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot access a field of " + message.getClass(), e);
        }
        return changed;
    }

    /** The name of the first error, or {@link Api#OK}. */
    static String nameIn(@Nullable Message response) {
        Errors error = response == null ? Errors.NONE : in(response);
        return error == Errors.NONE ? Api.OK : error.name();
    }

    private static Errors in(Message message) {
        for (Method getter : GETTERS.get(message.getClass())) {
            Object value;
            try {
                value = getter.invoke(message);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(getter + " of a generated message", e);
            }
            Errors error = value instanceof Short code ? Errors.forCode(code) : inAny((Collection<?>) value);
            if (error != Errors.NONE) {
                return error;
            }
        }
        return Errors.NONE;
    }

    private static Errors inAny(@Nullable Collection<?> parts) {
        if (parts != null) {
            for (Object part : parts) {
                if (!(part instanceof Message message)) {
                    break;
                }
                Errors error = in(message);
                if (error != Errors.NONE) {
                    return error;
                }
            }
        }
        return Errors.NONE;
    }
}

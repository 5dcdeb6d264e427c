package io.raftlog.broker.listener.kafka;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first error in an answer. Kafka's messages have theirs at different depths and nothing in common but the name
 * of the field.
 */
final class AnswerError {
    /** The getters of a message's own error, and of its parts. */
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

    private AnswerError() {}

    /** {@code ok} if there is none. */
    static String nameIn(@Nullable Message answer) {
        Errors error = answer == null ? Errors.NONE : in(answer);
        return error == Errors.NONE ? "ok" : error.name();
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

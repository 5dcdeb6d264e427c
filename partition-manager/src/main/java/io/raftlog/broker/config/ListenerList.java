package io.raftlog.broker.config;

import io.raftlog.model.NodeAddress;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the addresses of named listeners, in the syntax of Kafka's {@code listeners}. */
final class ListenerList {
    /** The number of listeners is limited, because each one has its own network threads and fetch sessions. */
    static final int MAX_LISTENERS = 4;

    private static final Pattern NAMED = Pattern.compile("([a-zA-Z][a-zA-Z0-9_-]{0,31})://(.*)");

    /** In Kafka these names select a security protocol, which they would only seem to do here. */
    private static final Set<String> SECURE = Set.of("ssl", "sasl_ssl");

    private ListenerList() {}

    /**
     * Parses {@code host:port,name://host:port}. An address without a name, or named {@code PLAINTEXT}, belongs to the
     * default listener.
     *
     * @return the addresses by lower-case name, in the given order
     * @throws IllegalArgumentException if the list is invalid
     */
    static Map<String, NodeAddress> parse(String text) {
        Map<String, NodeAddress> addresses = new LinkedHashMap<>();
        for (String part : text.isBlank() ? new String[0] : text.split(",", -1)) {
            Matcher named = NAMED.matcher(part.strip());
            boolean hasName = named.matches();
            String given = hasName ? named.group(1).toLowerCase(Locale.ROOT) : "plaintext";
            String name = given.equals("plaintext") ? NodeConfig.Listener.DEFAULT : given;
            if (SECURE.contains(name)) {
                throw new IllegalArgumentException("the name " + named.group(1)
                        + " would not secure a listener; security.file secures all, whatever their names");
            }
            if (addresses.put(name, NodeAddress.parse(hasName ? named.group(2) : part.strip())) != null) {
                throw new IllegalArgumentException("the listener \"" + name + "\" has two addresses; name one of them");
            }
        }
        if (addresses.size() > MAX_LISTENERS) {
            throw new IllegalArgumentException("there are more than " + MAX_LISTENERS + " listeners");
        }
        return addresses;
    }
}

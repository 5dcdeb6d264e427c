package io.raftlog.broker.config;

import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.model.Racks;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/**
 * Validators for configuration values. Each validator has a description, which appears in the configuration reference
 * and in error messages.
 */
final class ConfigRules {
    private static final Pattern CLUSTER_ID = Pattern.compile("[a-zA-Z0-9._-]{1,64}");

    private static final String RDN = "[\\w.]+=(?:\\\\.|[^,\\\\])*+";
    private static final Pattern SUBJECT = Pattern.compile("(?:User:|Group:)?" + RDN + "(?:," + RDN + ")*");

    private ConfigRules() {}

    static ConfigDef.Validator clusterId() {
        return rule("a cluster id matches " + CLUSTER_ID.pattern(), value -> {
            if (!CLUSTER_ID.matcher(value).matches()) {
                throw new IllegalArgumentException("\"" + value + "\" is not a cluster id");
            }
        });
    }

    static ConfigDef.Validator rackOrNone() {
        return rule("a rack matches " + Racks.NAME.pattern(), Racks::requireValid);
    }

    static ConfigDef.Validator path() {
        return rule("a path that is not empty", value -> {
            if (value.isBlank()) {
                throw new IllegalArgumentException("the value is empty");
            }
        });
    }

    static ConfigDef.Validator foundingNodes() {
        return rule("id@host:port,id@host:port,..", FoundingNodes::parse);
    }

    static ConfigDef.Validator routes() {
        return rule("host:port=host:port,host:port=host:port,..", PeerRoutes::parse);
    }

    /** An address to listen on, or empty. The host may be a wildcard; port 0 means any free port. */
    static ConfigDef.Validator listenAddressOrNone() {
        return rule("host:port", value -> {
            if (!value.isEmpty()) {
                NodeAddress.parse(value);
            }
        });
    }

    static ConfigDef.Validator fixedListenAddressOrNone() {
        return rule("host:port, the port not 0", value -> {
            if (!value.isEmpty() && NodeAddress.parse(value).port() == 0) {
                throw new IllegalArgumentException("the port is 0");
            }
        });
    }

    /** Returns a validator that accepts an address that others can connect to, or an empty value. */
    static ConfigDef.Validator dialableAddressOrNone() {
        return rule("host:port", value -> {
            if (!value.isEmpty()) {
                NodeAddress.parse(value).requireDialable();
            }
        });
    }

    static ConfigDef.Validator listenAddresses() {
        return rule("host:port,name://host:port,..", ListenerList::parse);
    }

    static ConfigDef.Validator dialableAddresses() {
        return rule(
                "host:port,name://host:port,..",
                value -> ListenerList.parse(value).values().forEach(NodeAddress::requireDialable));
    }

    static ConfigDef.Validator addresses() {
        return rule(
                "host:port,..",
                value -> split(value)
                        .forEach(address -> NodeAddress.parse(address).requireDialable()));
    }

    static ConfigDef.Validator users() {
        return rule("user;user;..", value -> {
            for (String user : splitUsers(value)) {
                if (user.contains(",") && !SUBJECT.matcher(user).matches()) {
                    throw new IllegalArgumentException(
                            "\"" + user + "\" is not one subject without spaces after its commas");
                }
            }
        });
    }

    static ConfigDef.Validator registryUrlOrNone() {
        return rule("an HTTP or HTTPS URL, or empty", url -> {
            if (!url.isEmpty() && !NodeConfig.Console.REGISTRY_URL.matcher(url).matches()) {
                throw new IllegalArgumentException("must be like http://HOST:PORT/PATH, without a login");
            }
        });
    }

    static ConfigDef.Validator hosts() {
        return rule(
                "host,host,..", value -> split(value).forEach(host -> new NodeAddress(host, 0).requireDialableHost()));
    }

    /** Returns the entries of a list that is separated by commas. */
    static List<String> split(String list) {
        return list.isBlank()
                ? List.of()
                : Stream.of(list.split(",", -1)).map(String::strip).toList();
    }

    static ConfigDef.Validator replicationFactor() {
        return rule("1, 3 or 5", value -> {
            if (!value.equals("1") && !value.equals("3") && !value.equals("5")) {
                throw new IllegalArgumentException(value + " is not a replication factor");
            }
        });
    }

    private static ConfigDef.Validator rule(String rule, Consumer<String> check) {
        return ConfigDef.LambdaValidator.with(
                (name, value) -> {
                    if (value == null) {
                        return;
                    }
                    try {
                        check.accept(value.toString());
                    } catch (IllegalArgumentException e) {
                        throw new ConfigException(name, value, e.getMessage() + "; expected " + rule);
                    }
                },
                () -> rule);
    }

    /** Splits a list of users at semicolons, as Kafka does, and at commas that are not in a certificate's subject. */
    static List<String> splitUsers(String list) {
        return Stream.of(list.split(";"))
                .flatMap(part -> part.contains("=") ? Stream.of(part.strip()) : split(part).stream())
                .toList();
    }
}

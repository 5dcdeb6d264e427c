package io.raftlog.broker.config;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.metadata.DidYouMean;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The configuration values that were set for a node, unparsed, each with its source. A later source wins: file, then
 * environment, then {@code --set}.
 *
 * <p>Confined to the thread that starts the node.
 */
final class ConfigSource {
    private static final String ENVIRONMENT_PREFIX = "RAFTLOG_";

    /**
     * Matches the {@code NAME=value} of the variables that Kubernetes sets for each service of the pod's namespace. For
     * a service such as {@code raftlog-console}, they look like misspelt keys.
     */
    private static final Pattern SERVICE_LINK = Pattern.compile(
            "\\w+_(SERVICE_HOST=|SERVICE_PORT\\w*=|PORT=(tcp|udp|sctp)://|PORT_\\d+_(TCP|UDP|SCTP)\\w*=).*");

    private static final Pattern CONTINUED = Pattern.compile("(?<!\\\\)(\\\\\\\\)*\\\\$");

    /**
     * @param place where the value was set, e.g. {@code node.properties:7}, {@code RAFTLOG_NODE_ID} or {@code --set}
     */
    record Setting(String value, String place) {}

    private final Set<String> known;
    private final Map<String, Setting> settings = new TreeMap<>();

    ConfigSource(Set<String> known) {
        this.known = known;
    }

    Map<String, Setting> settings() {
        return settings;
    }

    void addFile(Path file) throws NodeStartException {
        List<String> lines;
        try {
            lines = TextFile.read(file).lines().toList();
        } catch (CorruptLogException e) {
            throw broken(String.valueOf(e.getMessage()), "is it the node's configuration? write it in UTF-8");
        } catch (IOException e) {
            throw new NodeStartException(
                    ErrorCode.CONFIG_BROKEN,
                    "cannot read the configuration " + file + ": " + e,
                    "check the path and its permissions",
                    e);
        }
        Map<String, Integer> lineOfKey = new HashMap<>();
        for (int i = 0; i < lines.size(); i++) {
            Optional<Map.Entry<String, String>> entry = parseLine(lines.get(i), file + ":" + (i + 1));
            if (entry.isEmpty()) {
                continue;
            }
            String key = entry.get().getKey();
            Integer earlier = lineOfKey.putIfAbsent(key, i + 1);
            String place = file + ":" + (i + 1);
            if (earlier != null) {
                throw broken(place + ": " + key + " is already set in line " + earlier, "remove one of the two lines");
            }
            add(key, new Setting(entry.get().getValue(), place));
        }
    }

    /**
     * Adds settings from environment variables; for example, {@code RAFTLOG_NODE_ID} sets {@code node.id}. A variable
     * is ignored unless it names a key or looks like a misspelling of one.
     */
    void addEnvironment(Map<String, String> environment) throws NodeStartException {
        for (Map.Entry<String, String> variable : new TreeMap<>(environment).entrySet()) {
            if (!variable.getKey().startsWith(ENVIRONMENT_PREFIX)) {
                continue;
            }
            String key = variable.getKey()
                    .substring(ENVIRONMENT_PREFIX.length())
                    .toLowerCase(Locale.ROOT)
                    .replace('_', '.');
            boolean isServiceLink = SERVICE_LINK
                    .matcher(variable.getKey() + "=" + variable.getValue())
                    .matches();
            if (isKnown(key)
                    || (!isServiceLink && !DidYouMean.closest(key, known).isEmpty())) {
                add(key, new Setting(variable.getValue(), variable.getKey()));
            }
        }
    }

    void addOverrides(Map<String, String> overrides) throws NodeStartException {
        for (Map.Entry<String, String> override : new TreeMap<>(overrides).entrySet()) {
            add(override.getKey(), new Setting(override.getValue(), "--set"));
        }
    }

    private void add(String key, Setting setting) throws NodeStartException {
        if (!isKnown(key)) {
            List<String> close = DidYouMean.closest(key, known);
            throw broken(
                    setting.place() + ": unknown configuration key " + key,
                    TopicDefaultKeys.command(key)
                            .orElse(
                                    close.isEmpty()
                                            ? "see the keys: raftlog config list"
                                            : "did you mean " + String.join(" or ", close)));
        }
        settings.put(key, setting);
    }

    private boolean isKnown(String key) {
        return known.contains(key) || ConfigKeys.isListenerSecurity(key);
    }

    /** Parses one line of a properties file with the JDK's parser. Continuation lines are refused. */
    private static Optional<Map.Entry<String, String>> parseLine(String line, String place) throws NodeStartException {
        if (CONTINUED.matcher(line).find() && !line.stripLeading().startsWith("#")) {
            throw broken(place + ": the line ends with a backslash", "write key and value on one line");
        }
        Properties parsed = new Properties();
        try {
            parsed.load(new StringReader(line));
        } catch (IOException | IllegalArgumentException e) {
            throw broken(place + ": " + e.getMessage(), "write key=value");
        }
        return parsed.stringPropertyNames().stream()
                .findFirst()
                .map(key -> Map.entry(key, parsed.getProperty(key).strip()));
    }

    static NodeStartException broken(String message, String hint) {
        return new NodeStartException(ErrorCode.CONFIG_BROKEN, message, hint);
    }
}

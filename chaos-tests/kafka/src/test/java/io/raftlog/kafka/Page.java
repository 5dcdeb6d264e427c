package io.raftlog.kafka;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Extracts the code blocks of the guides for Kafka users, so that tests run the documented examples unchanged. */
final class Page {
    private static final Path CLIENTS = Path.of("../../docs/how-to/kafka-clients.md");
    private static final Path MIGRATION = Path.of("../../docs/how-to/migrate.md");
    /** The address that the clients in the page's examples connect to. */
    static final String SERVER = "127.0.0.1:9092";

    private Page() {}

    /** Returns the code blocks in the given language, in document order. */
    static List<String> blocks(String language) throws IOException {
        return Pattern.compile("(?ms)^```" + language + "\n(.*?)^```$")
                .matcher(Files.readString(CLIENTS) + Files.readString(MIGRATION))
                .results()
                .map((MatchResult block) -> block.group(1))
                .toList();
    }

    /** The only code block in this language, with the server's address replaced by {@code server}. */
    static String block(String language, String server) throws IOException {
        List<String> blocks = blocks(language);
        if (blocks.size() != 1) {
            throw new AssertionError("the guides have " + blocks.size() + " blocks in " + language);
        }
        return blocks.get(0).replace(SERVER, server);
    }

    /** Returns the settings of the {@code properties} code block that contains the key. */
    static Map<String, String> settings(String key) throws IOException {
        for (String block : blocks("properties")) {
            Properties settings = new Properties();
            settings.load(new StringReader(block));
            if (settings.containsKey(key)) {
                Map<String, String> found = new HashMap<>();
                settings.stringPropertyNames().forEach(name -> found.put(name, settings.getProperty(name)));
                return found;
            }
        }
        throw new AssertionError("the guides have no settings with " + key);
    }
}

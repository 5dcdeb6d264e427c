package io.raftlog.docs;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Finds the README's fenced code blocks by their content. */
final class ReadmeBlocks {
    private static final Pattern BLOCK =
            Pattern.compile("^```(?:java|text)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

    /** A command line from the README, and the output shown for it. */
    record Typed(String command, String printed) {}

    private ReadmeBlocks() {}

    /** All blocks of Java code. */
    static List<String> java() throws IOException {
        return BLOCK.matcher(Repository.read("README.md"))
                .results()
                .filter(block -> block.group().startsWith("```java"))
                .map(block -> block.group(1))
                .toList();
    }

    static String demo() throws IOException {
        return blockWith("README.md", "kill -9 ");
    }

    static String verification() throws IOException {
        return blockWith("README.md", "checking the history");
    }

    /** The commands of a page's first shell session. */
    static List<Typed> shell(String page) throws IOException {
        List<Typed> session = new ArrayList<>();
        for (String part : blockWith(page, "$ ./raftlog ").split("(?m)^\\$ ")) {
            if (!part.isEmpty()) {
                int end = part.indexOf('\n');
                session.add(new Typed(part.substring(0, end), part.substring(end + 1)));
            }
        }
        return session;
    }

    private static String blockWith(String page, String text) throws IOException {
        return BLOCK.matcher(Repository.read(page))
                .results()
                .map((MatchResult block) -> block.group(1))
                .filter(block -> block.contains(text))
                .findFirst()
                .orElseThrow(() -> new AssertionError(page + " has no block with " + text));
    }
}

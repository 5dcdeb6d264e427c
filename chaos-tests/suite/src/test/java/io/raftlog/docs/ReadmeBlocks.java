package io.raftlog.docs;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Finds the fenced code blocks of the README and of other pages. */
final class ReadmeBlocks {
    /** A command line from a page, and the output shown for it. */
    record Typed(String command, String printed) {}

    private ReadmeBlocks() {}

    /** The page's blocks in a language, in their order. */
    static List<String> in(String page, String language) throws IOException {
        return Pattern.compile("(?ms)^```" + language + "\n(.*?)^```$")
                .matcher(Repository.read(page))
                .results()
                .map(block -> block.group(1))
                .toList();
    }

    static String demo() throws IOException {
        return blockWith("README.md", "kill -9 ");
    }

    static String verification() throws IOException {
        return blockWith("docs/design/guarantees.md", "checking the history");
    }

    /** The commands of all blocks that begin with a prompt. Together they are one shell session. */
    static List<Typed> shell(String page) throws IOException {
        List<Typed> session = new ArrayList<>();
        for (String block : in(page, "text")) {
            if (block.startsWith("$ ")) {
                for (String part : block.substring(2).split("(?m)^\\$ ", -1)) {
                    int end = part.indexOf('\n');
                    session.add(new Typed(part.substring(0, end), part.substring(end + 1)));
                }
            }
        }
        if (session.isEmpty()) {
            throw new AssertionError(page + " has no shell session");
        }
        return session;
    }

    private static String blockWith(String page, String text) throws IOException {
        return in(page, "text").stream()
                .filter(block -> block.contains(text))
                .findFirst()
                .orElseThrow(() -> new AssertionError(page + " has no block with " + text));
    }
}

package io.raftlog.tools.cli.debug;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Removes secrets from properties, JVM options and environment variables. */
final class Secrets {
    private static final String REDACTED = "[redacted]";
    /**
     * Matches a name that suggests a secret. The match extends to the end of the line, because a quoted value may
     * contain spaces.
     */
    private static final Pattern SECRET = Pattern.compile(
            "(?i)((?:pass(?:word|wd|phrase)?|pwd|secret|token|credential|jaas|auth|key)[\\w.-]*[=: \\t]).*");

    /** A quoted value, which may span lines in an environment file. */
    private static final Pattern QUOTED = Pattern.compile("=(?:\"[^\"]*\"|'[^']*')");

    /** A private key in PEM form, up to the end of the text if it is cut short. */
    private static final Pattern PEM_KEY =
            Pattern.compile("(?s)-----BEGIN [A-Z ]*PRIVATE KEY.*?(-----END [A-Z ]*-----|\\z)");

    private static final Pattern URL_USER = Pattern.compile("://[^/\\s]*@");

    private Secrets() {}

    /** Returns the text without secret values, and without comments, which may contain anything. */
    static String redact(String text) {
        return QUOTED.matcher(PEM_KEY.matcher(text).replaceAll(REDACTED).replaceAll("\\\\\\r?\\n", ""))
                .replaceAll(value -> Matcher.quoteReplacement(value.group().replaceAll("\\R", " ")))
                .lines()
                .map(line -> line.replaceFirst("(^\\s*[#!]|\\s#).*", ""))
                .map(line -> SECRET.matcher(line).replaceFirst("$1" + REDACTED))
                .map(line -> URL_USER.matcher(line).replaceAll("://" + REDACTED + "@") + "\n")
                .collect(Collectors.joining());
    }
}

package io.raftlog.fuzz;

import io.raftlog.common.Throwables;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;

/**
 * The search of one surface in a Jazzer process. It records each kind of finding once, and then continues with a new
 * node.
 *
 * <p>Confined to one thread.
 */
final class Search {
    /** The files in the directory of results. */
    static final String CORPUS = "corpus";

    static final String DICTIONARY = "dictionary.txt";
    static final String FINDINGS = "findings.txt";

    private static final int SIGNATURE_FRAMES = 3;
    private static final int SIGNATURE_CHARS = 80;

    private final Surface surface;
    private final Path data;
    private final Path findings;
    private final Coverage coverage = new Coverage();
    private final Set<String> signatures = new HashSet<>();
    private Harness harness;

    /** Starts the target, and writes its seeds and its dictionary. */
    Search(Surface surface, Path data, Path results) throws Exception {
        this.surface = surface;
        this.data = data;
        this.findings = results.resolve(FINDINGS);
        this.harness = new Harness(surface, data);
        List<byte[]> seeds = new ArrayList<>(harness.target().seeds());
        List<String> words = new ArrayList<>(List.of("# libFuzzer refuses an empty file."));
        Grammar grammar = harness.target().grammar();
        if (grammar == null) {
            seeds.addAll(Inputs.corpus(surface));
        } else {
            // Add a seed of maximum length, because the fuzzer's inputs grow only slowly beyond the longest seed.
            seeds.add(Arrays.copyOf(seeds.get(0), Grammar.MAX_RECIPE_BYTES));
            grammar.dictionary()
                    .forEach(word ->
                            words.add('"' + HexFormat.of().withPrefix("\\x").formatHex(word) + '"'));
        }
        Files.write(results.resolve(DICTIONARY), words);
        for (int i = 0; i < seeds.size(); i++) {
            Files.write(results.resolve(CORPUS).resolve("seed-" + i), seeds.get(i));
        }
    }

    void run(byte[] bytes) throws Exception {
        byte[] input = harness.expand(bytes);
        try {
            harness.run(input);
            if (harness.needsRecovery()) {
                byte[] ofInput = coverage.get();
                harness.recover();
                coverage.set(ofInput);
            }
        } catch (Harness.Finding finding) {
            record(finding);
            harness.close();
            harness = new Harness(surface, data);
            // Clear the coverage, so that Jazzer drops the input. Its mutations would only repeat the finding.
            coverage.clear();
        }
    }

    private void record(Harness.Finding finding) throws IOException {
        if (signatures.add(signature(finding))) {
            var text = new StringWriter().append("== ");
            finding.printStackTrace(new PrintWriter(text));
            Files.write(findings, Inputs.bytes(text.toString()), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
    }

    /**
     * Returns the key by which findings are deduplicated: the top stack frames, plus the exception's class or the
     * assertion's message.
     */
    private static String signature(Throwable finding) {
        Throwable root = Throwables.rootCause(finding);
        String text = root instanceof AssertionError
                ? String.valueOf(root.getMessage()).replaceAll("\\S*\\d\\S*", "")
                : root.getClass().getName();
        return text.substring(0, Math.min(text.length(), SIGNATURE_CHARS))
                + Arrays.stream(root.getStackTrace()).limit(SIGNATURE_FRAMES).toList();
    }
}

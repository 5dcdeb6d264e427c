package io.raftlog.fuzz;

import io.raftlog.fault.hostile.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Expands the bytes that the fuzzer mutates, a <em>recipe</em>, into an input of well-formed messages.
 *
 * <pre>
 * recipe:  index of a template 1 | its choices | ff | index of a template 1 | ...
 * </pre>
 *
 * <p>Immutable.
 */
record Grammar(List<Template> templates) {
    static final int MAX_RECIPE_BYTES = 256;

    private static final char SEPARATOR = 0xff;

    /**
     * One kind of message.
     *
     * @param after the names of the templates whose messages come first in this template's seeds
     */
    record Template(String name, List<String> after, Function<Choices, byte[]> generator) {}

    Grammar {
        if (templates.size() > SEPARATOR) {
            throw new IllegalArgumentException("one byte cannot select among " + templates.size() + " templates");
        }
    }

    List<String> names() {
        return templates.stream().map(Template::name).toList();
    }

    byte[] expand(byte[] recipe) {
        return Inputs.of(Arrays.stream(Inputs.text(recipe).split(String.valueOf(SEPARATOR)))
                .filter(part -> !part.isEmpty())
                .limit(Inputs.MAX_MESSAGES)
                .map(part -> templates
                        .get(part.charAt(0) % templates.size())
                        .generator()
                        .apply(new Choices(Inputs.bytes(part.substring(1)))))
                .toList());
    }

    /** Returns the input with the usual message of each of these templates. */
    byte[] example(String... names) {
        return expand(usual(List.of(names)));
    }

    /** Returns a recipe for each variant of each template. */
    List<byte[]> seeds() {
        List<byte[]> seeds = new ArrayList<>();
        for (int index = 0; index < templates.size(); index++) {
            byte[] prefix = Bytes.concat(usual(templates.get(index).after()), start(index));
            addVariants(templates.get(index), prefix, new byte[0], seeds);
        }
        return seeds;
    }

    /** Returns the fuzzer's dictionary: for each template, the bytes that begin its message in a recipe. */
    List<byte[]> dictionary() {
        return IntStream.range(0, templates.size()).mapToObj(Grammar::start).toList();
    }

    private static void addVariants(Template template, byte[] prefix, byte[] chosen, List<byte[]> seeds) {
        Choices choices = generate(template, chosen);
        // A seed has a byte for each choice, because the fuzzer is more likely to change a byte than to append one.
        seeds.add(Bytes.concat(prefix, Arrays.copyOf(chosen, choices.position())));
        for (Choices.Variant variant : choices.variants()) {
            for (int other = 1; variant.position() >= chosen.length && other < variant.alternatives(); other++) {
                byte[] next = Arrays.copyOf(chosen, variant.position() + 1);
                next[variant.position()] = (byte) other;
                addVariants(template, prefix, next, seeds);
            }
        }
    }

    private byte[] usual(List<String> names) {
        byte[] recipe = {};
        for (String name : names) {
            int index = names().indexOf(name);
            recipe = Bytes.concat(
                    recipe,
                    start(index),
                    new byte[generate(templates.get(index), new byte[0]).position()]);
        }
        return recipe;
    }

    private static Choices generate(Template template, byte[] chosen) {
        var choices = new Choices(chosen);
        Objects.requireNonNull(template.generator().apply(choices));
        return choices;
    }

    private static byte[] start(int index) {
        return new byte[] {(byte) SEPARATOR, (byte) index};
    }
}

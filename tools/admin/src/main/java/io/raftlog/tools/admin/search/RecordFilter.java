package io.raftlog.tools.admin.search;

import com.google.re2j.PatternSyntaxException;
import io.raftlog.metadata.Patterns;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.CommandFailure;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A condition on records: terms that must all match. It runs no code of the caller, and its cost is linear in the size
 * of a record.
 *
 * <pre>
 * term     = ["-"] (word | field operator word)
 * field    = "key" | "value" | "header." name | JSON pointer, each also in double quotes
 * operator = "=" | "!=" | "&lt;" | "&lt;=" | "&gt;" | "&gt;=" | "~"
 * word     = characters without a space | text in double quotes, with \" and \\
 * </pre>
 *
 * <p>Immutable.
 */
public final class RecordFilter {
    static final int MAX_LENGTH = 1_000;

    /** Parsing a number takes quadratic time, so longer ones count as text. Jackson has the same limit. */
    private static final int MAX_NUMBER_LENGTH = 1_000;

    private static final String QUOTED = "\"(?:[^\"\\\\]|\\\\.)*+\"";

    /** Quotes count only around a whole word, so that a pasted {@code "id":"7"} is searched as it is. */
    private static final Pattern TERM = Pattern.compile("(?=\\S)(?<not>-)?"
            + "(?:(?<field>" + QUOTED + "|/[^\\s=!<>~]*+|[\\w.-]*+)(?<operator>[!<>]?=|[<>~]))?"
            + "(?:(?<quoted>" + QUOTED + ")(?!\\S)|(?<word>\\S*+))");

    private static final String QUOTE_IT = "to search for the term as text, put it in double quotes";
    private static final Pattern KEYWORD = Pattern.compile("(?i)and|or|not");
    private static final Pattern NUMBER = Pattern.compile("-?\\d++(?:\\.\\d++)?(?:[eE][+-]?\\d{1,9})?");

    /** @param cost the most steps that the term takes for each byte of a record */
    private record Term(Predicate<RecordView> condition, int cost) {}

    private final String text;
    private final List<Term> terms;

    private RecordFilter(String text, List<Term> terms) {
        this.text = text;
        this.terms = List.copyOf(terms);
    }

    /**
     * Parses a filter. A blank one matches every record.
     *
     * @throws CommandFailure if the filter is invalid or too expensive
     */
    public static RecordFilter parse(String text) {
        if (text.length() > MAX_LENGTH) {
            throw CommandFailure.usage("the filter has more than " + MAX_LENGTH + " characters", "use fewer terms");
        }
        List<Term> terms = new ArrayList<>();
        for (Matcher found = TERM.matcher(text); found.find(); ) {
            Term term = term(found);
            boolean negated = (found.group("not") != null) != "!=".equals(found.group("operator"));
            terms.add(negated ? new Term(term.condition().negate(), term.cost()) : term);
        }
        return new RecordFilter(text.strip(), terms);
    }

    public boolean matches(RecordView record) {
        for (Term term : terms) {
            if (!term.condition().test(record)) {
                return false;
            }
        }
        return true;
    }

    public boolean isEmpty() {
        return terms.isEmpty();
    }

    /** The most steps that {@link #matches} takes for each byte of a record. */
    int cost() {
        return terms.stream().mapToInt(Term::cost).sum();
    }

    /** The filter as it was written. */
    @Override
    public String toString() {
        return text;
    }

    private static Term term(Matcher found) {
        String term = found.group();
        boolean quoted = found.group("quoted") != null;
        String word = quoted ? unquoted(found.group("quoted")) : found.group("word");
        String operator = found.group("operator");
        if (!quoted && word.startsWith("\"") && word.indexOf('"', 1) < 0) {
            throw invalid(term, "has no closing quote", "close it, or write a quote within quotes as \\\"");
        }
        if (operator == null) {
            if (!quoted && (word.isEmpty() || KEYWORD.matcher(word).matches())) {
                throw invalid(
                        term,
                        "is not an operator",
                        "all terms must match, -TERM must not, and key~ann|bob matches either; " + QUOTE_IT);
            }
            return containing(word);
        }
        String name = found.group("field");
        if (name.isEmpty() || (word.isEmpty() && !quoted)) {
            throw invalid(
                    term,
                    "is incomplete",
                    "write no space around " + operator + ", and an empty text as \"\"; " + QUOTE_IT);
        }
        RecordField field = RecordField.named(name.startsWith("\"") ? unquoted(name) : name)
                .orElseThrow(() -> invalid(
                        term,
                        "names no field",
                        "fields are key, value, header.NAME and JSON pointers, such as /" + Names.printable(name) + "; "
                                + QUOTE_IT));
        if (operator.equals("~")) {
            com.google.re2j.Pattern regex = regex(term, word);
            return new Term(
                    record -> field.anyMatch(
                            record, value -> regex.matcher(value.text()).find()),
                    regex.programSize());
        }
        Predicate<RecordField.Value> comparison =
                comparison(operator, word, quoted ? null : number(word).orElse(null));
        return new Term(record -> field.anyMatch(record, comparison), 1);
    }

    private static Term containing(String word) {
        String wanted = folded(word);
        // String.contains compares many characters in one step.
        return new Term(
                record -> RecordField.ANY.anyMatch(
                        record, value -> folded(value.text()).contains(wanted)),
                1 + word.length() / 16);
    }

    /** Folds the case of each character by itself. {@link String#toLowerCase} takes quadratic time for some texts. */
    private static String folded(String text) {
        char[] chars = text.toCharArray();
        for (int i = 0; i < chars.length; i++) {
            chars[i] = Character.toLowerCase(Character.toUpperCase(chars[i]));
        }
        return new String(chars);
    }

    private static com.google.re2j.Pattern regex(String term, String pattern) {
        try {
            return Patterns.compile(pattern);
        } catch (PatternSyntaxException e) {
            throw invalid(term, "has an unusable regular expression: " + e.getDescription(), "the syntax is RE2's");
        }
    }

    /** @param number the word as a number; null if it is text */
    private static Predicate<RecordField.Value> comparison(String operator, String word, @Nullable BigDecimal number) {
        IntPredicate holds = switch (operator) {
            case "<" -> sign -> sign < 0;
            case "<=" -> sign -> sign <= 0;
            case ">" -> sign -> sign > 0;
            case ">=" -> sign -> sign >= 0;
            default -> sign -> sign == 0;
        };
        boolean equality = operator.equals("=") || operator.equals("!=");
        // Equal texts must be identical: the key 007 is not the key 7, and the id 1e3 is not the id 1000.
        return value -> (number == null || (equality && !value.isNumber()))
                ? holds.test(value.text().compareTo(word))
                : number(value.text())
                        .filter(it -> holds.test(it.compareTo(number)))
                        .isPresent();
    }

    private static Optional<BigDecimal> number(String text) {
        return text.length() <= MAX_NUMBER_LENGTH && NUMBER.matcher(text).matches()
                ? Optional.of(new BigDecimal(text))
                : Optional.empty();
    }

    /** Other backslashes stay, so that a regular expression needs no doubled ones. */
    private static String unquoted(String quoted) {
        return quoted.substring(1, quoted.length() - 1).replaceAll("\\\\([\"\\\\])", "$1");
    }

    private static CommandFailure invalid(String term, String reason, String advice) {
        return CommandFailure.usage("the filter's term " + Names.printable(term) + " " + reason, advice);
    }
}

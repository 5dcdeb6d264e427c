package io.raftlog.tools.admin.search;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.format.RecordView.HeaderView;
import io.raftlog.tools.admin.output.CommandFailure;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import org.jspecify.annotations.Nullable;

class RecordFilterProperties {
    private static final RecordView ORDER = record(
            "ann",
            """
            {"skipped": {"total": 1}, "order": {"total": 100.10, "items": [7, {"sku": "007"}], "paid": true, "note": null},
             "user": {"name":"Ärger Ann"}, "a/b c": 1, "day": "2026-01-31", "error": "Connection Timed out"}""",
            new HeaderView("trace", "9f2".getBytes(UTF_8)),
            new HeaderView("trace", "aa1".getBytes(UTF_8)),
            new HeaderView("retry", null));

    @Example
    void eachTermMatchesOrItsNegationDoes() {
        String matching = """
                timed
                ärger
                ANN
                9F2
                retry
                "timed out"
                "name":"Ärger
                key=ann
                key!=bob
                key>amy
                header.trace=9f2
                header.trace=aa1
                value~"Timed\\sout"
                /order/total>100
                /order/total=100.1
                /order/total<=1.001e2
                /order/items/0=7
                /order/items/1/sku=007
                /order/items/1/sku<8
                /order/paid=true
                /order/note=null
                /user/name~^Ä.*n$
                /user/name="Ärger Ann"
                "/a~1b c"=1
                /day>=2026-01-01
                /missing!=1""";
        String others = """
                "timed  out"
                key=Ann
                key=an
                key=""
                key>1
                header.trace=9
                header.retry=""
                /total=1
                /order/total>100.1
                /order/total="100.1"
                /order/items/1/sku=7
                /order/items/2=7
                /order/items/0/deeper=7
                /order~.
                /day<1
                /missing<1""";

        assertThat(matching.lines()).allMatch(term -> matches(term, ORDER) && !matches("-" + term, ORDER));
        assertThat(others.lines()).allMatch(term -> !matches(term, ORDER) && matches("-" + term, ORDER));
    }

    @Example
    void allTermsMustMatch() {
        assertThat(matches(" ", ORDER)).isTrue();
        assertThat(matches(" key=ann \"timed out\"  /order/total>1 ", ORDER)).isTrue();
        assertThat(matches("key=ann \"timed out\" /order/total<1", ORDER)).isFalse();
    }

    @Example
    void missingDiffersFromEmpty() {
        assertThat(matches("key=\"\" value=\"\"", record("", ""))).isTrue();
        assertThat(matches("-key~^ -value~^", record(null, null))).isTrue();
        assertThat(matches("-value~^", record(null, ""))).isFalse();
    }

    @Property
    void neighboringLongsAreToldApart(@ForAll long number, @ForAll @IntRange(min = -1, max = 1) int step) {
        long other = number + step;
        RecordView record = record(Long.toString(number), "{\"n\":" + number + "}");

        for (String field : List.of("key", "/n")) {
            assertThat(matches(field + "=" + other, record)).isEqualTo(number == other);
            assertThat(matches(field + "<" + other, record)).isEqualTo(number < other);
            assertThat(matches(field + ">=" + other, record)).isEqualTo(number >= other);
        }
    }

    @Example
    void hostileJsonIsComparedWithoutBeingExpanded() {
        assertThat(matches("/n>1e-999999999", record(null, "{\"n\":1e999999999}")))
                .isTrue();
        assertThat(matches("/n>0", record(null, "{\"n\":1e99999999999999}"))).isFalse();
        assertThat(matches("value>0", record(null, "9".repeat(1 << 20)))).isFalse();
        assertThat(matches("/1=1", record(null, "[".repeat(1 << 20)))).isFalse();
        assertThat(matches("/1=1", record(null, "[".repeat(1_000) + "]".repeat(999) + ",1]")))
                .isTrue();
        assertThat(matches("value~^(a+)+$", record(null, "a".repeat(10_000) + "b")))
                .isFalse();
    }

    @Example
    void aLikelyMistakeIsRefusedInsteadOfMatchingNothing() {
        List<String> mistakes = List.of(
                "author=ann",
                "key = ann",
                "key=",
                "ann or bob",
                "-",
                "\"timed out",
                "key~(",
                "key~((a{1000}){1000}){1000}",
                "a".repeat(RecordFilter.MAX_LENGTH + 1));

        assertThat(mistakes)
                .allSatisfy(filter -> assertThatThrownBy(() -> RecordFilter.parse(filter))
                        .isInstanceOfSatisfying(
                                CommandFailure.class,
                                refused -> assertThat(refused.advice()).isNotEmpty()));
    }

    @Property
    void anyTextIsFoundByQuotingIt(@ForAll("soup") String text) {
        String quoted = '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';

        assertThat(matches(quoted + " key=" + quoted, record(text, null))).isTrue();
    }

    @Property
    void anyFilterIsRefusedOrRunsOnAnyValue(@ForAll("soup") String text, @ForAll("soup") String value) {
        RecordFilter filter;
        try {
            filter = RecordFilter.parse(text);
        } catch (CommandFailure refused) {
            return;
        }
        RecordView record = record(null, value);

        assertThat(matches(filter.toString(), record)).isEqualTo(filter.matches(record));
    }

    @Provide
    Arbitrary<String> soup() {
        return Arbitraries.of(
                        "key", "/a", "/0", "/", "=", "!", "<", "~", "-", "\"", "\\", " ", "\n", "1", "e", "{\"a\":",
                        "[", "]", "}", ",", "İ")
                .list()
                .ofMaxSize(8)
                .map(pieces -> String.join("", pieces));
    }

    private static boolean matches(String filter, RecordView record) {
        return RecordFilter.parse(filter).matches(record);
    }

    private static RecordView record(@Nullable String key, @Nullable String value, HeaderView... headers) {
        return new RecordView(
                "orders",
                0,
                0,
                0,
                0,
                key == null ? null : key.getBytes(UTF_8),
                value == null ? null : value.getBytes(UTF_8),
                List.of(headers));
    }
}

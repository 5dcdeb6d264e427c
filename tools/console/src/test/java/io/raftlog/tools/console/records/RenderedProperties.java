package io.raftlog.tools.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.console.records.Rendered.Kind;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.CharRange;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.StringLength;

class RenderedProperties {
    @Example
    void jsonIsIndentedAndKeepsItsDigitsEscapesAndRepeatedNames() {
        Rendered rendered = full("{\"id\":9223372036854775807,\"id\":[1.10,-1E+400,{ }],\"s\":\"a\\\"\\u0041:\"}");

        assertThat(rendered.kind()).isEqualTo(Kind.JSON);
        assertThat(text(rendered)).isEqualTo("""
                {
                  "id": 9223372036854775807,
                  "id": [
                    1.10,
                    -1E+400,
                    {}
                  ],
                  "s": "a\\"\\u0041:"
                }""");
    }

    @Property
    void shownJsonMeansTheSameAndACutShowsItsBeginning(
            @ForAll @CharRange(from = 0, to = 255) @StringLength(max = 20) String string,
            @ForAll long number,
            @ForAll @IntRange(min = 1, max = 40) int maxBytes) {
        byte[] json = Json.indented(Map.of(string, List.of(number, string))).getBytes(UTF_8);

        assertThat(Json.read(text(Rendered.full(json)).getBytes(UTF_8))).isEqualTo(Json.read(json));
        assertThat(text(Rendered.compact(json, json.length))).startsWith(text(Rendered.compact(json, maxBytes)));
    }

    @Example
    void eachKindIsToldApart() {
        assertThat(Rendered.full(null).kind()).isEqualTo(Kind.NULL);
        assertThat(full("").kind()).isEqualTo(Kind.EMPTY);
        assertThat(List.of("null", " ", "{\"a\":", "{} {}"))
                .allMatch(text -> full(text).kind() == Kind.TEXT);
        assertThat(text(Rendered.compact(new byte[] {(byte) 0xff, 1}, 9))).isEqualTo("ff 01");
        assertThat(text(full("\0ab"))).matches("0000  00 61 62 +\\.ab\n");
    }

    @Example
    void charactersThatReorderTextAreEscaped() {
        assertThat(text(full("a\u202eb\nc"))).isEqualTo("a\\u202eb\nc");
        assertThat(text(full("[\"a\u202eb\"]"))).contains("a\\u202eb");
    }

    @Example
    void aLongValueIsCutBetweenCharacters() {
        Rendered rendered = full("€".repeat(Rendered.MAX_BYTES));

        assertThat(rendered.isCut()).isTrue();
        assertThat(rendered.size()).isEqualTo(3 * Rendered.MAX_BYTES);
        assertThat(text(rendered)).isEqualTo("€".repeat(Rendered.MAX_BYTES / 3));
    }

    @Property
    void hexInAListIsNoLongerThanText(@ForAll @IntRange(min = 1, max = 400) int size) {
        Rendered rendered = Rendered.compact(new byte[size], 300);

        assertThat(text(rendered)).hasSizeLessThanOrEqualTo(300);
        assertThat(rendered.isCut()).isEqualTo(text(rendered).split(" ", -1).length < size);
    }

    @Example
    void hostileJsonStaysSmall() {
        Rendered nested = full("[".repeat(900) + "1,".repeat(Rendered.MAX_BYTES) + "1" + "]".repeat(900));
        Rendered escapes = full("[\"" + "\\n".repeat(Rendered.MAX_BYTES) + "\"]");

        assertThat(List.of(nested, escapes))
                .allMatch(rendered ->
                        rendered.kind() == Kind.JSON && text(rendered).length() < 20 * Rendered.MAX_BYTES);
    }

    private static Rendered full(String text) {
        return Rendered.full(text.getBytes(UTF_8));
    }

    private static String text(Rendered rendered) {
        return rendered.tokens().stream().map(Rendered.Token::text).collect(Collectors.joining());
    }
}

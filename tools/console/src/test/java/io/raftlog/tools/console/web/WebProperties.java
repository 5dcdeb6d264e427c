package io.raftlog.tools.console.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.DoubleRange;

class WebProperties {
    @Example
    void aPageThatIsTooLargeIsRefusedAndNotCut() {
        var html = new BoundedHtml();
        html.writeContent("ä".repeat(BoundedHtml.MAX_BYTES / 2));
        assertThat(html.toByteArray()).hasSize(BoundedHtml.MAX_BYTES);

        html.writeContent("x");

        assertThatThrownBy(html::toByteArray).hasMessageContaining("larger than 4 MiB");
    }

    @Provide
    Arbitrary<String> names() {
        return Arbitraries.strings().withChars("a./~%+ ?#&=2Eä\\\n").ofMaxLength(4);
    }

    @Property
    void anyNameSurvivesALink(@ForAll("names") String name, @ForAll("names") String value) {
        URI link = URI.create(Links.with(Links.to("groups", name, "reset"), "to", "x" + value))
                .normalize();

        assertThat(Links.segments(link.getRawPath())).containsExactly("groups", name, "reset");
        assertThat(Links.parameters(link.getRawQuery())).containsEntry("to", List.of("x" + value));
    }

    @Property
    void theValueAxisHoldsEveryPointAndItsLabelsDiffer(@ForAll @DoubleRange(max = 1e12) double value) {
        var chart = new Chart(
                "", List.of(new Chart.Point(Instant.EPOCH, value)), List.of(), Instant.EPOCH, Duration.ofMinutes(1));

        assertThat(chart.top()).isBetween(value * 0.999_999, Math.max(4, 2.5 * value));
        assertThat(chart.valueTicks()).extracting(Chart.Tick::label).doesNotHaveDuplicates();
    }
}

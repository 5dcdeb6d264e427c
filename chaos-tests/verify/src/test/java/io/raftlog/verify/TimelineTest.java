package io.raftlog.verify;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.StringReader;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;

class TimelineTest {
    private static final long SECOND = 1_000_000_000;

    @Test
    void aFaultIsABarFromItsBeginToItsEndAndRecovery() throws Exception {
        var fault = new InjectedFault("cut", "node 1 cut off", Set.of(1), true, SECOND, 3 * SECOND, 5 * SECOND, "");
        Document drawn = draw(new Timeline(0, List.of(fault), seconds(10)));

        Element bars = (Element) drawn.getElementsByTagName("g").item(0);
        Element recovering = (Element) bars.getElementsByTagName("rect").item(0);
        Element lasting = (Element) bars.getElementsByTagName("rect").item(1);
        assertThat(recovering.getAttribute("width")).isEqualTo("400.0");
        assertThat(lasting.getAttribute("width")).isEqualTo("200.0");
        assertThat(lasting.getAttribute("x")).isEqualTo(recovering.getAttribute("x"));
    }

    @Test
    void faultsThatOverlapHaveRowsOfTheirOwn() throws Exception {
        var pause = new InjectedFault("pause", "pause of node 1", Set.of(1), true, 0, 4 * SECOND, 5 * SECOND, "");
        var cut = new InjectedFault("cut", "node 1 cut off", Set.of(1), true, 2 * SECOND, 5 * SECOND, 5 * SECOND, "");
        Document drawn = draw(new Timeline(0, List.of(pause, cut), seconds(10)));

        Element first = (Element) drawn.getElementsByTagName("g").item(0);
        Element second = (Element) drawn.getElementsByTagName("g").item(1);
        assertThat(rowOf(first)).isNotEqualTo(rowOf(second));
    }

    private static String rowOf(Element bars) {
        return ((Element) bars.getElementsByTagName("rect").item(0)).getAttribute("y");
    }

    @Test
    void eachSecondHasABarAndUnknownOutcomesAMark() throws Exception {
        List<AckRate.Second> seconds =
                List.of(new AckRate.Second(10, 0), new AckRate.Second(0, 3), new AckRate.Second(5, 0));
        Document drawn = draw(new Timeline(0, List.of(), seconds));

        // The rectangles are the background, one bar for each of the three seconds, and one mark.
        assertThat(drawn.getElementsByTagName("rect").getLength()).isEqualTo(1 + 3 + 1);
    }

    @Test
    void bothAxesHaveRoundTicksThatCoverTheRun() throws Exception {
        NodeList texts = draw(new Timeline(0, List.of(), Collections.nCopies(131, new AckRate.Second(43, 0))))
                .getElementsByTagName("text");

        assertThat(IntStream.range(0, texts.getLength())
                        .mapToObj(i -> texts.item(i).getTextContent()))
                .containsSequence("acknowledged sends/s", "0", "20", "40", "60", "0 s", "20 s")
                .endsWith("120 s");
    }

    @Test
    void descriptionsAreEscaped() throws Exception {
        var fault = new InjectedFault("kill", "<b> & \"c\"", Set.of(1), true, 0, 1, 2, "]]>");

        assertThat(draw(new Timeline(0, List.of(fault), List.of()))
                        .getElementsByTagName("title")
                        .item(0)
                        .getTextContent())
                .isEqualTo("<b> & \"c\" ]]>");
    }

    private static List<AckRate.Second> seconds(int count) {
        return Collections.nCopies(count, new AckRate.Second(1, 0));
    }

    private static Document draw(Timeline timeline) throws Exception {
        return DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(new InputSource(new StringReader(timeline.svg())));
    }
}

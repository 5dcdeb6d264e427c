package io.raftlog.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.util.List;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.constraints.StringLength;

class NamesProperties {
    @Property
    void escapedTextHasNoControlCharacter(@ForAll String text) {
        assertThat(Names.escaped(text).codePoints()).noneMatch(Character::isISOControl);
    }

    @Property(tries = 30)
    void quotedWordsRoundTripThroughAShell(
            @ForAll @Size(20)
                    List<
                                    @StringLength(max = 6)
                                    @Chars({
                                        'a', '1', ' ', '\'', '"', '\\', '$', '`', '*', '~', '#', ';', '\n', '\t', '\r',
                                        0x1b
                                    })
                                    String>
                            texts)
            throws Exception {
        Process shell = new ProcessBuilder("bash").start();
        try (OutputStream script = shell.getOutputStream()) {
            script.write(texts.stream()
                    .map(Names::shellWord)
                    .collect(Collectors.joining(" ", "printf '%s|' ", "\n"))
                    .getBytes(UTF_8));
        }

        assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8)).isEqualTo(String.join("|", texts) + "|");
    }
}

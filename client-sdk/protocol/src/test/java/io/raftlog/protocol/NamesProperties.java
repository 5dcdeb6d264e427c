package io.raftlog.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import java.util.Properties;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class NamesProperties {
    @Property
    void escapedTextHasNoControlCharacter(@ForAll String text) {
        assertThat(Names.escaped(text)).doesNotContainPattern(OddNames.CONTROL);
    }

    @Property(tries = 3)
    void aShellPassesEveryNameOn(@ForAll long seed) throws IOException {
        List<String> names = names(seed);
        List<String> commands = commands(names);

        assertThat(commands).allSatisfy(command -> assertThat(command).doesNotContainPattern(OddNames.CONTROL));
        assertThat(OddNames.argumentsOf("bash", commands))
                .isEqualTo(names.stream().map(name -> List.of("x", name)).toList());
    }

    /** On Debian, {@code sh} has no {@code $'..'}. */
    @Property(tries = 3)
    void theSimplestShellTakesEveryNameForOneWord(@ForAll long seed) throws IOException {
        List<String> names = names(seed);

        assertThat(OddNames.argumentsOf("sh", commands(names)))
                .hasSameSizeAs(names)
                .allSatisfy(arguments -> assertThat(arguments).hasSize(2));
    }

    @Example
    void anIdWithNulDoesNotBecomeTheIdBeforeIt() throws IOException {
        assertThat(OddNames.argumentsOf("bash", commands(List.of("billing\0x"))))
                .containsExactly(List.of("x", "billing\uFFFDx"));
    }

    @Property(tries = 3)
    void aRepeatedCommandHasTheSameArguments(@ForAll long seed) throws IOException {
        List<List<String>> typed = names(seed).stream()
                .map(name -> List.of("x", "k=" + name, name, "--", name))
                .toList();

        assertThat(OddNames.argumentsOf(
                        "bash",
                        typed.stream()
                                .map(each -> ShellCommand.ofArguments(each).toString())
                                .toList()))
                .isEqualTo(typed);
    }

    @Example
    void aRepeatedCommandQuotesOnlyWhatItMustAndTakesOptionsBeforeItsOperands() {
        var typed = List.of("mirror", "--from=a:9092", "-c", "retention.ms=1", "--exclude", "hr.*", "--", "-t");

        assertThat(ShellCommand.ofArguments(typed).with("--apply"))
                .hasToString("raftlog mirror --from=a:9092 -c retention.ms=1 --exclude 'hr.*' --apply -- -t");
    }

    @Property(tries = 3)
    void noNameControlsATerminalOrBeginsALine(@ForAll long seed) {
        for (String name : names(seed)) {
            assertThat(new Refusal(ErrorCode.INVALID_NAME, name, name) + Names.printable(name))
                    .doesNotContainPattern(OddNames.CONTROL)
                    .doesNotContainPattern("\\p{Cs}");
            assertThat(Names.escapedLines(name + ".").replaceAll("\n[ \t]|\t", ""))
                    .doesNotContainPattern(OddNames.CONTROL);
        }
    }

    @Property(tries = 3)
    void everyNameHasAPlainFileOfItsOwn(@ForAll long seed) {
        assertThat(names(seed).stream().map(Names::fileName))
                .doesNotHaveDuplicates()
                .allMatch(stem -> stem.matches("[\\w@+][\\w.@+-]{0,199}"));
        assertThat(Names.fileName("ann@shop.eu-1")).isEqualTo("ann@shop.eu-1");
    }

    @Property(tries = 3)
    void aPropertiesFileKeepsEveryValue(@ForAll long seed) throws IOException {
        for (String name : names(seed)) {
            var read = new Properties();
            read.load(new StringReader("key=" + Names.propertyValue(name) + "\nnext=1"));

            assertThat(read).hasSize(2).containsEntry("key", name);
        }
    }

    private static List<String> names(long seed) {
        return OddNames.sample(new Random(seed), 200);
    }

    private static List<String> commands(List<String> names) {
        return names.stream().map(name -> "raftlog x " + Names.shellWord(name)).toList();
    }
}

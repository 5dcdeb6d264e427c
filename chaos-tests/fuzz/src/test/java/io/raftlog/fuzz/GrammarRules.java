package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.transport.RawPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/**
 * Checks that every request that a port serves has a grammar template, and thus seed inputs. The fuzzer could not guess
 * the request's name.
 */
class GrammarRules {
    private static final Path ROOT = Path.of("..", "..");
    private static final List<Grammar> RAFT_PORT = List.of(RaftGrammar.GRAMMAR, PeerGrammar.GRAMMAR);

    /** A generator must not throw on random bytes, because the exception would end the fuzzing run. */
    @Test
    void everyRecipeExpands() {
        var random = new Random(1);
        for (Grammar grammar :
                List.of(KafkaGrammar.GRAMMAR, GrpcGrammar.GRAMMAR, PeerGrammar.GRAMMAR, RaftGrammar.GRAMMAR)) {
            for (int i = 0; i < 1_000; i++) {
                byte[] recipe = new byte[64];
                for (int at = 0; at < recipe.length; at++) {
                    recipe[at] = (byte)
                            (at == 0 || random.nextBoolean()
                                    ? random.nextInt()
                                    : random.nextInt(4) == 0 ? Choices.LONG : 0);
                }
                assertThat(grammar.expand(recipe)).isNotNull();
            }
        }
    }

    @Test
    void everyApiKeyHasASeed() throws IOException {
        Stream<String> served = find(
                        "partition-manager/src/main/java/io/raftlog/broker/listener/kafka", "ApiKeys\\.([A-Z_]{2,})\\b")
                .stream()
                .map(key -> ApiKeys.valueOf(key).name);

        assertThat(served).isSubsetOf(KafkaGrammar.GRAMMAR.names());
    }

    @Test
    void everyGrpcMethodHasASeed() throws IOException {
        assertThat(find("client-sdk/protocol/src/main/protobuf", "rpc (\\w+)\\("))
                .isSubsetOf(GrpcGrammar.GRAMMAR.names());
    }

    @Test
    void everyKindOfFrameAndEveryMethodOfTheRaftPortHasASeed() throws IOException {
        List<String> words = RAFT_PORT.stream()
                .flatMap(grammar -> grammar.names().stream())
                .flatMap(name -> Stream.of(name.split(" ")))
                .toList();

        assertThat(RawPeer.kinds()).isSubsetOf(words);
        assertThat(find("partition-manager/src/main/java", "\\bMethod(?:<>|\\.forAnyNode)\\(\\s*\"([^\"]+)\""))
                .isSubsetOf(words);
    }

    /** A generator must not throw on a mutated seed, because the exception would end the fuzzing run. */
    @Test
    void anyRecipeExpands() {
        var random = new Random(1);
        for (Grammar grammar :
                List.of(KafkaGrammar.GRAMMAR, GrpcGrammar.GRAMMAR, RaftGrammar.GRAMMAR, PeerGrammar.GRAMMAR)) {
            for (byte[] recipe : grammar.seeds()) {
                for (int i = 0; i < recipe.length / 4; i++) {
                    recipe[2 + random.nextInt(recipe.length - 2)] = (byte) random.nextInt();
                }

                assertThat(grammar.expand(recipe)).isNotEmpty();
            }
        }
    }

    /** Returns the first group of each match in the source files. */
    private static List<String> find(String directory, String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        List<String> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(ROOT.resolve(directory))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                pattern.matcher(Files.readString(file)).results().forEach(match -> found.add(match.group(1)));
            }
        }
        assertThat(found).as("matches of %s", regex).isNotEmpty();
        return found;
    }
}

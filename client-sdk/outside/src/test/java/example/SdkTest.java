package example;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.record.CompressionCodec;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@RaftlogCluster(nodes = 1)
class SdkTest {
    @Test
    void anApplicationRunsWithoutWarnings(ClusterControl cluster) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process shop = new ProcessBuilder(
                        java,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Shop.class.getName(),
                        cluster.bootstrapServers())
                .redirectErrorStream(true)
                .start();

        String output = new String(shop.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(output).contains("2 teas").doesNotContain("WARN", "SLF4J(");
        assertThat(shop.waitFor()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void everyCodecWorksInTheApplicationsVersion(CompressionCodec codec, RaftlogClient client) {
        assertThat(Shop.order(client, Serdes.string(), codec).value()).isEqualTo("2 teas");
    }

    @Test
    void theJarHidesNoClassOrServiceOfTheApplication() throws Exception {
        var location = RaftlogClient.class.getProtectionDomain().getCodeSource().getLocation();
        try (var jar = new JarFile(new File(location.toURI()))) {
            assertThat(jar.stream().filter(entry -> !entry.isDirectory()).map(JarEntry::getName))
                    .filteredOn(name -> !name.matches("META-INF/(MANIFEST|LICENSE|NOTICE|maven/).*"))
                    .filteredOn(name -> !name.contains("raftlog"))
                    .containsOnly("META-INF/services/reactor.blockhound.integration.BlockHoundIntegration");
        }
    }
}

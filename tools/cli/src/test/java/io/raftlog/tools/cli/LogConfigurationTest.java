package io.raftlog.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogConfigurationTest {
    @ParameterizedTest
    @ValueSource(strings = {"logback.xml", "logback-server.xml", "logback-stderr.xml"})
    void aCollisionOfJmxNamesIsNoError(String file, @TempDir Path folder) throws Exception {
        var context = new LoggerContext();
        context.putProperty("raftlog.log.dir", folder.toString());
        var configurator = new JoranConfigurator();
        configurator.setContext(context);
        try {
            configurator.doConfigure(Path.of("src/main/resources", file).toFile());

            assertThat(context.getLogger(Class.forName("org.apache.ratis.util.JmxRegister"))
                            .isErrorEnabled())
                    .isFalse();
            assertThat(context.getLogger("org.apache.ratis.server").isErrorEnabled())
                    .isTrue();
        } finally {
            context.stop();
        }
    }
}

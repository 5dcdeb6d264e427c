package io.raftlog.tools.cli.debug;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the parts of a debug bundle that need no node. */
class BundleTest {
    @Test
    void aPartThatNeverReturnsIsListedAsMissing() throws IOException, InterruptedException {
        var disk = new Semaphore(0);
        var bundle = new Bundle(Duration.ofMillis(10));
        bundle.add("logs", () -> {
            disk.acquireUninterruptibly();
            return "too late";
        });

        assertThat(bundle.writeTo(new ByteArrayOutputStream()))
                .singleElement()
                .asString()
                .startsWith("logs: timed out");
        disk.release();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ssl.keystore.password=hunter2",
                "ssl.key.password : hunter2",
                "admin.secret hunter2",
                "sasl.jaas.config=Module required \\\n  user_admin=\"hunter2\";",
                "# it was hunter2",
                "A=1 # it was hunter2",
                "AWS_SECRET_ACCESS_KEY=hunter2",
                "RAFTLOG_JAVA_OPTS=\"-Xmx2g -Djavax.net.ssl.trustStorePassword='a hunter2'\"",
                "-javaagent:agent.jar=apiToken=hunter2",
                "TLS_KEY=\"-----BEGIN\nhunter2\n-----END\"",
                "-----BEGIN EC PRIVATE KEY-----\nhunter2\n-----END EC PRIVATE KEY-----",
                "https_proxy=http://ann:hunter2@proxy:3128"
            })
    void secretsAreRedactedAndOtherLinesStay(String line) {
        assertThat(Secrets.redact("node.id=1\n" + line + "\n-Xmx2g\n"))
                .doesNotContain("hunter2")
                .startsWith("node.id=1\n")
                .endsWith("\n-Xmx2g\n");
    }
}

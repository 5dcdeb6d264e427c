package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** The commands that run real S3 servers, which check signatures. */
public final class S3Servers {
    public static final String BUCKET = "archive";
    static final String ACCESS_KEY = "backups";
    static final String SECRET_KEY = "a-secret-of-the-bucket";

    private static final int PORT = 8333;
    private static final Path S3PROXY = Repository.ROOT.resolve("chaos-tests/suite/target/s3proxy/s3proxy.jar");
    private static final Path SEAWEEDFS = Repository.ROOT.resolve("target/seaweedfs/bin/weed");

    private S3Servers() {}

    /** The variables of a client. */
    public static Map<String, String> environment(String endpoint) {
        return Map.of(
                "AWS_ENDPOINT_URL", endpoint, "AWS_ACCESS_KEY_ID", ACCESS_KEY, "AWS_SECRET_ACCESS_KEY", SECRET_KEY);
    }

    /** S3Proxy, with {@link #BUCKET} as a directory of that name in {@code folder/s3}. */
    public static String s3proxy(Path folder, String host, int port) throws IOException {
        Files.createDirectories(folder.resolve("s3").resolve(BUCKET));
        Path settings = Files.writeString(folder.resolve("s3proxy.properties"), """
                s3proxy.endpoint=http://%s:%d
                s3proxy.authorization=aws-v4
                s3proxy.identity=%s
                s3proxy.credential=%s
                jclouds.provider=filesystem
                jclouds.filesystem.basedir=%s
                """.formatted(
                        host, port, ACCESS_KEY, SECRET_KEY, folder.resolve("s3")));
        return "exec '%s/bin/java' -Xmx256m -XX:TieredStopAtLevel=1 -DLOG_LEVEL=warn -jar '%s' --properties '%s'"
                .formatted(System.getProperty("java.home"), S3PROXY, settings);
    }

    /** Runs {@link #s3proxy} on a machine until the machines are closed, and returns its endpoint once it answers. */
    static String startOn(NetworkHosts hosts, String machine, Path folder) throws IOException {
        String endpoint = "http://" + hosts.address(machine) + ":" + PORT;
        hosts.command(machine, s3proxy(folder, hosts.address(machine), PORT))
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("s3proxy.txt").toFile())
                .start();
        NetworkHosts.await(
                "the S3 server",
                () -> hosts.run(machine, "curl -s --noproxy '*' " + endpoint + " || true")
                        .contains("AccessDenied"));
        return endpoint;
    }

    /** SeaweedFS on loopback, without a bucket. */
    static String seaweedFs(Path folder, int port) throws IOException {
        assertThat(SEAWEEDFS).as("run: sudo .ci/install programs").isExecutable();
        Path users = Files.writeString(folder.resolve("users.json"), """
                {"identities": [{"name": "backups", "credentials": [{"accessKey": "%s", "secretKey": "%s"}], "actions": ["Admin"]}]}
                """.formatted(ACCESS_KEY, SECRET_KEY));
        var command = new StringBuilder("exec '%s' server -dir='%s' -s3 -s3.config='%s' -s3.port=%d"
                .formatted(SEAWEEDFS, Files.createDirectory(folder.resolve("s3")), users, port));
        for (String part : new String[] {"master", "volume", "filer"}) {
            command.append(" -%1$s.port=%2$d -%1$s.port.grpc=%3$d".formatted(part, TestPorts.next(), TestPorts.next()));
        }
        return command + " -s3.port.grpc=" + TestPorts.next()
                + " -s3.port.iceberg=0 -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=256 -volume.max=32";
    }
}

package io.raftlog.tools.cli.backup;

import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.BackupBucket;
import io.raftlog.tools.backup.BackupFolder;
import io.raftlog.tools.backup.BackupStore;
import io.raftlog.tools.cli.command.Stdio;
import io.raftlog.tools.objectstore.S3Store;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options by which a command reaches a bucket. Their variables are those of AWS's own tools. */
final class BucketOptions {
    /** Also matches a URL with one slash, which must not become the name of a local folder. */
    private static final Pattern URL = Pattern.compile("\\w\\w+:/.*", Pattern.DOTALL);

    private static final Pattern ENDPOINT =
            Pattern.compile("https?://([\\w.-]+|\\[[\\p{XDigit}:.]+])(:\\d+)?(/[\\w./-]*)?");

    @Option(
            names = "--s3-endpoint",
            paramLabel = "URL",
            description =
                    "The server of a bucket. Default: $AWS_ENDPOINT_URL_S3, else $AWS_ENDPOINT_URL, else Amazon's S3.")
    @Nullable
    String endpoint;

    @Option(
            names = "--s3-ca",
            paramLabel = "FILE",
            description = "Trust the CAs in this file for that server. Default: $AWS_CA_BUNDLE, else those of Java.")
    @Nullable
    Path caFile;

    /** @param location a path, or a URL */
    BackupStore open(String location, Stdio stdio) throws IOException {
        if (!URL.matcher(location).matches()) {
            return new BackupFolder(stdio.directory().resolve(location));
        }
        var options = new S3Store.Options(
                Optional.ofNullable(endpoint)
                        .or(() -> stdio.variable("AWS_ENDPOINT_URL_S3"))
                        .or(() -> stdio.variable("AWS_ENDPOINT_URL"))
                        .map(BucketOptions::parseEndpoint),
                Optional.ofNullable(caFile)
                        .or(() -> stdio.variable("AWS_CA_BUNDLE").map(Path::of))
                        .map(stdio.directory()::resolve));
        return BackupBucket.at(location, url -> S3Store.open(url, options), InstantSource.system());
    }

    private static URI parseEndpoint(String url) {
        if (!ENDPOINT.matcher(url).matches()) {
            // The URL is not repeated, because it may contain a password.
            throw CommandFailure.usage("the endpoint of a bucket is http://HOST[:PORT] or https://HOST[:PORT]");
        }
        return URI.create(url);
    }
}

package io.raftlog.tools.cli.backup;

import io.raftlog.objectstore.DirectoryStore;
import io.raftlog.objectstore.NoCredentialsException;
import io.raftlog.objectstore.ObjectStore;
import io.raftlog.objectstore.S3Options;
import io.raftlog.objectstore.S3Store;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.BackupStore;
import io.raftlog.tools.cli.command.Stdio;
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

    @Option(
            names = "--s3-addressing",
            paramLabel = "STYLE",
            description =
                    "Name the bucket in the path of requests (path), or as BUCKET.HOST (virtual). Default: path with an endpoint, else virtual.")
    S3Options.@Nullable Addressing addressing;

    /** @param location a path, or a URL */
    BackupStore open(String location, Stdio stdio) throws IOException {
        if (!URL.matcher(location).matches()) {
            return BackupStore.inFolder(stdio.directory().resolve(location));
        }
        return BackupStore.inBucket(location, url -> openBucket(url, stdio), InstantSource.system());
    }

    /** @param location a path, or a URL */
    ObjectStore openStore(String location, Stdio stdio) throws IOException {
        if (location.startsWith("file:///")) {
            return new DirectoryStore(Path.of(location.substring("file://".length())));
        }
        return URL.matcher(location).matches()
                ? openBucket(location, stdio)
                : new DirectoryStore(stdio.directory().resolve(location));
    }

    private ObjectStore openBucket(String url, Stdio stdio) throws IOException {
        var options = new S3Options(
                Optional.ofNullable(endpoint)
                        .or(() -> stdio.variable("AWS_ENDPOINT_URL_S3"))
                        .or(() -> stdio.variable("AWS_ENDPOINT_URL"))
                        .map(BucketOptions::parseEndpoint),
                Optional.empty(),
                Optional.ofNullable(caFile)
                        .or(() -> stdio.variable("AWS_CA_BUNDLE").map(Path::of))
                        .map(stdio.directory()::resolve),
                Optional.empty(),
                Optional.ofNullable(addressing));
        if (!S3Options.URL.matcher(url).matches()) {
            // The URL is not repeated, because it may contain a password.
            throw CommandFailure.usage(
                    "the URL of a bucket is s3://BUCKET or s3://BUCKET/PREFIX",
                    "the address of a server belongs in --s3-endpoint, and credentials in $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY");
        }
        try {
            return S3Store.open(url, options);
        } catch (NoCredentialsException e) {
            throw CommandFailure.failed(
                    NoCredentialsException.PROBLEM, NoCredentialsException.HINT, String.valueOf(e.getMessage()));
        }
    }

    private static URI parseEndpoint(String url) {
        if (!S3Options.ENDPOINT.matcher(url).matches()) {
            // The URL is not repeated, because it may contain a password.
            throw CommandFailure.usage("the endpoint of a bucket is http://HOST[:PORT] or https://HOST[:PORT]");
        }
        return URI.create(url);
    }
}

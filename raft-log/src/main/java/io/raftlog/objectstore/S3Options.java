package io.raftlog.objectstore;

import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * How a bucket is reached. Credentials come from AWS's default chain.
 *
 * <p>Immutable.
 *
 * @param endpoint empty for Amazon's S3
 * @param region empty for that of AWS's default chain
 * @param caFile the CAs of the endpoint, in PEM format; empty for those of the JVM
 * @param storageClass of new objects; empty for the bucket's default
 * @param addressing empty for a virtual host at Amazon, and a path elsewhere
 */
public record S3Options(
        Optional<URI> endpoint,
        Optional<String> region,
        Optional<Path> caFile,
        Optional<String> storageClass,
        Optional<Addressing> addressing) {
    /** Where a request has the name of the bucket. */
    public enum Addressing {
        /** {@code https://HOST/BUCKET/KEY} */
        PATH,
        /** {@code https://BUCKET.HOST/KEY} */
        VIRTUAL
    }

    /** The bucket and the prefix. No part of the prefix is empty or only dots, because servers normalize such paths differently. */
    public static final Pattern URL = Pattern.compile("s3://([\\w.-]+)((?:/(?!\\.+(?:/|$))[^/\\p{Cntrl}]+)*)/?");

    /** An endpoint has no login, because it appears in messages. */
    public static final Pattern ENDPOINT =
            Pattern.compile("https?://([\\w.-]+|\\[[\\p{XDigit}:.]+])(:\\d+)?(/[\\w./-]*)?");

    public S3Options(
            Optional<URI> endpoint, Optional<String> region, Optional<Path> caFile, Optional<String> storageClass) {
        this(endpoint, region, caFile, storageClass, Optional.empty());
    }
}

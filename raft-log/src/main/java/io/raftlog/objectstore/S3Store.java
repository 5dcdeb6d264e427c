package io.raftlog.objectstore;

import com.google.common.base.Strings;
import com.google.common.base.Throwables;
import com.google.common.io.ByteSource;
import com.google.common.io.Closer;
import io.raftlog.protocol.Names;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchBucketException;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * An {@link ObjectStore} with the S3 API.
 *
 * <p>It uses four requests, which every compatible store has. An object is written with a single PUT, so an interruption leaves no
 * multipart upload behind. The SDK throws more than {@code SdkException}, as for a malformed response, so each of its unchecked
 * exceptions becomes an {@link IOException}.
 */
public final class S3Store implements ObjectStore {
    /** A write to a socket has no timeout. So an upload gets a deadline by its size, at this rate. */
    private static final long MIN_BYTES_PER_SECOND = 128 << 10;

    private static final int FORBIDDEN = 403;
    private static final int RANGE_NOT_SATISFIABLE = 416;

    /** @param next the continuation token; null on the last page */
    private record Page(
            Map<String, Metadata> objects,
            List<String> commonPrefixes,
            @Nullable String next) {}

    private final String bucket;
    /** Empty, or ends with a slash. */
    private final String prefix;

    private final S3Options options;
    private final LongFunction<Duration> uploadTimeout;
    private final S3Client client;
    private final String route;

    /** @param uploadTimeout of one attempt, by the size of the object */
    S3Store(String url, S3Options options, LongFunction<Duration> uploadTimeout) throws IOException {
        Matcher parts = S3Options.URL.matcher(url);
        if (!parts.matches()) {
            // The URL is not repeated, because it may contain a password.
            throw new IllegalArgumentException("the URL of a bucket is invalid");
        }
        S3Connection connection = S3Connection.open(options);
        this.bucket = parts.group(1);
        this.prefix = parts.group(2).isEmpty() ? "" : parts.group(2).substring(1) + "/";
        this.options = options;
        this.uploadTimeout = uploadTimeout;
        this.client = connection.client();
        this.route = connection.route();
    }

    /**
     * Finds the credentials, and sends no request to the bucket.
     *
     * @param url must match {@link S3Options#URL}
     * @throws NoCredentialsException if there are none
     */
    public static S3Store open(String url, S3Options options) throws IOException {
        return new S3Store(url, options, bytes -> HttpClients.READ_TIMEOUT.plusSeconds(bytes / MIN_BYTES_PER_SECOND));
    }

    @Override
    public String urlOf(String key) {
        return ("s3://" + bucket + "/" + prefix + key).replaceFirst("/$", "");
    }

    @Override
    public void put(String key, ByteSource content) throws IOException {
        long bytes = content.size();
        String md5 = md5(content);
        // The SDK does not close the stream of an attempt that the server refuses before its body.
        try (Closer streams = Closer.create()) {
            client.putObject(
                    put -> put.bucket(bucket)
                            .key(prefix + key)
                            .contentMD5(md5)
                            .storageClass(options.storageClass().orElse(null))
                            .overrideConfiguration(call -> call.apiCallAttemptTimeout(uploadTimeout.apply(bytes))),
                    RequestBody.fromContentProvider(
                            () -> streams.register(open(content)), bytes, "application/octet-stream"));
        } catch (RuntimeException e) {
            throw failure("PutObject", key, e);
        }
    }

    private static InputStream open(ByteSource content) {
        try {
            return content.openBufferedStream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String md5(ByteSource content) throws IOException {
        try {
            MessageDigest digest = MessageDigest.getInstance("MD5");
            content.copyTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
            return Base64.getEncoder().encodeToString(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public InputStream get(String key, long position, long end) throws IOException {
        try {
            return position >= end ? InputStream.nullInputStream() : new Download(key, position, end);
        } catch (EOFException beyondTheEnd) {
            return InputStream.nullInputStream();
        }
    }

    @Override
    public void forEach(String keyPrefix, Visitor visitor) throws IOException {
        String token = null;
        do {
            Page page = page(keyPrefix, null, token);
            for (Map.Entry<String, Metadata> object : page.objects().entrySet()) {
                visitor.visit(object.getKey(), object.getValue());
            }
            token = page.next();
        } while (token != null);
    }

    @Override
    public NavigableSet<String> folders(String keyPrefix) throws IOException {
        NavigableSet<String> names = new TreeSet<>();
        String token = null;
        do {
            Page page = page(keyPrefix, "/", token);
            // A store that ignores the delimiter lists the objects of the folders instead.
            Stream.concat(page.commonPrefixes().stream(), page.objects().keySet().stream())
                    .filter(key -> key.indexOf('/', keyPrefix.length()) >= 0)
                    .forEach(key -> names.add(key.substring(keyPrefix.length(), key.indexOf('/', keyPrefix.length()))));
            token = page.next();
        } while (token != null);
        return names;
    }

    /** The SDK's paginator is not used, because it takes any response without a token for the last page. */
    private Page page(String keyPrefix, @Nullable String delimiter, @Nullable String token) throws IOException {
        try {
            ListObjectsV2Response response = client.listObjectsV2(list -> list.bucket(bucket)
                    .prefix(prefix + keyPrefix)
                    .delimiter(delimiter)
                    .continuationToken(token));
            if (response.isTruncated() == null && response.name() == null) {
                throw new IllegalStateException("the response is not a listing");
            }
            String next = Strings.emptyToNull(response.nextContinuationToken());
            if (Objects.requireNonNullElse(response.isTruncated(), false) && (next == null || next.equals(token))) {
                throw new IllegalStateException("the listing is truncated, but has no new continuation token");
            }
            Map<String, Metadata> objects = new LinkedHashMap<>();
            for (S3Object object : response.contents()) {
                objects.put(
                        object.key().substring(prefix.length()),
                        new Metadata(object.size(), Objects.requireNonNull(object.lastModified(), "LastModified")));
            }
            return new Page(
                    objects,
                    response.commonPrefixes().stream()
                            .map(CommonPrefix::prefix)
                            .map(common -> common.substring(prefix.length()))
                            .toList(),
                    next);
        } catch (RuntimeException e) {
            throw failure("ListBucket", keyPrefix, e);
        }
    }

    @Override
    public void delete(String key) throws IOException {
        try {
            client.deleteObject(delete -> delete.bucket(bucket).key(prefix + key));
        } catch (NoSuchKeyException absent) {
            // Amazon's S3 reports a success for this, and some other stores do not.
        } catch (RuntimeException e) {
            throw failure("DeleteObject", key, e);
        }
    }

    /** @param action as a policy names it */
    private IOException failure(String action, String key, RuntimeException cause) {
        String reason;
        if (cause instanceof S3Exception refusal) {
            reason = describe(refusal, action);
        } else {
            boolean isTls = Throwables.getCausalChain(cause).stream().anyMatch(SSLException.class::isInstance);
            reason = route + ": " + Throwables.getRootCause(cause)
                    + (isTls ? "; a private CA belongs in --s3-ca, or in remote.ca of a node" : "");
        }
        return new IOException(action + " of " + urlOf(key) + " has failed: " + Names.escaped(reason), cause);
    }

    private String describe(S3Exception refusal, String action) {
        String code = refusal.awsErrorDetails().errorCode();
        if (code == null) {
            // The response may be that of a proxy or a load balancer.
            return route + " answers " + refusal.statusCode() + " "
                    + refusal.awsErrorDetails().sdkHttpResponse().statusText().orElse("");
        }
        String message = Strings.nullToEmpty(refusal.awsErrorDetails().errorMessage());
        String answer = "the server answers " + refusal.statusCode() + " " + code
                + (message.isEmpty() ? "" : ": " + message.replaceFirst("\\.$", ""));
        if (refusal instanceof NoSuchBucketException) {
            return answer + "; there is no bucket " + bucket + ", so create it first";
        }
        return refusal.statusCode() == FORBIDDEN && !code.equals("InvalidObjectState")
                ? answer + "; check the credentials, $AWS_REGION, and that a policy allows s3:" + action
                : answer;
    }

    @Override
    public void close() {
        client.close();
    }

    /** The body of a GET. The SDK retries only until the headers have arrived, so this class requests the rest if the body breaks off. */
    private final class Download extends InputStream {
        private final String key;
        private final long limit;
        private final long end;
        private long position;
        private ResponseInputStream<GetObjectResponse> body;

        Download(String key, long position, long limit) throws IOException {
            this.limit = limit;
            this.key = key;
            this.position = position;
            this.body = request();
            Long bytes = body.response().contentLength();
            if (bytes == null) {
                body.abort();
                throw failure("GetObject", key, new IllegalStateException("the response has no Content-Length"));
            }
            this.end = position + bytes;
        }

        private ResponseInputStream<GetObjectResponse> request() throws IOException {
            String range = "bytes=" + position + "-" + (limit == Long.MAX_VALUE ? "" : limit - 1);
            try {
                return client.getObject(
                        get -> get.bucket(bucket).key(prefix + key).range(range.equals("bytes=0-") ? null : range));
            } catch (NoSuchKeyException e) {
                throw new NoSuchFileException(urlOf(key));
            } catch (RuntimeException e) {
                throw e instanceof S3Exception refusal && refusal.statusCode() == RANGE_NOT_SATISFIABLE
                        ? new EOFException(urlOf(key) + " ends before byte " + position)
                        : failure("GetObject", key, e);
            }
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            for (int attempt = 1; position < end; attempt++) {
                try {
                    int count = body.read(target, offset, length);
                    if (count < 0) {
                        throw new EOFException("the connection has ended");
                    }
                    position += count;
                    return count;
                } catch (IOException | RuntimeException e) {
                    if (attempt == S3Connection.MAX_ATTEMPTS
                            || Thread.currentThread().isInterrupted()) {
                        throw new IOException(urlOf(key) + " breaks off at byte " + position + ": " + e, e);
                    }
                    body.abort();
                    body = request();
                }
            }
            return -1;
        }

        @Override
        public void close() throws IOException {
            if (position < end) {
                // Closing would download the rest, to keep the connection.
                body.abort();
            } else {
                body.close();
            }
        }
    }
}

package io.raftlog.objectstore;

import com.google.common.base.Throwables;
import com.google.common.io.ByteSource;
import io.raftlog.protocol.Names;
import io.raftlog.tls.PemFile;
import io.raftlog.tls.TlsFileException;
import io.raftlog.tls.TrustedCas;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.NoSuchBucketException;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * An {@link ObjectStore} with the S3 API. Credentials and the region come from AWS's default chains.
 *
 * <p>It uses four requests, which every compatible store has. An object is written with a single PUT, so an interruption leaves no
 * multipart upload behind.
 */
public final class S3Store implements ObjectStore {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    /** A write to a socket has no timeout. So an upload gets a deadline by its size, at this rate. */
    private static final long MIN_BYTES_PER_SECOND = 128 << 10;

    /** As many as a node has downloads in flight. The JDK keeps five, so a replay would pay for many TCP and TLS handshakes. */
    private static final int MAX_IDLE_CONNECTIONS = 64;

    private static final int MAX_ATTEMPTS = 8;
    private static final int FORBIDDEN = 403;
    private static final int RANGE_NOT_SATISFIABLE = 416;

    private final String bucket;
    /** Empty, or ends with a slash. */
    private final String prefix;

    private final S3Options options;
    private final S3Client client;

    private S3Store(String bucket, String prefix, S3Options options, S3Client client) {
        this.bucket = bucket;
        this.prefix = prefix;
        this.options = options;
        this.client = client;
    }

    /**
     * Finds the credentials, and sends no request to the bucket.
     *
     * @param url must match {@link S3Options#URL}
     * @throws NoCredentialsException if there are none
     */
    public static S3Store open(String url, S3Options options) throws IOException {
        Matcher parts = S3Options.URL.matcher(url);
        if (!parts.matches()) {
            // The URL is not repeated, because it may contain a password.
            throw new IllegalArgumentException("the URL of a bucket is invalid");
        }
        String prefix = parts.group(2).isEmpty() ? "" : parts.group(2).substring(1) + "/";
        return new S3Store(parts.group(1), prefix, options, client(options));
    }

    private static S3Client client(S3Options options) throws IOException {
        System.getProperties().putIfAbsent("http.maxConnections", String.valueOf(MAX_IDLE_CONNECTIONS));
        UrlConnectionHttpClient.Builder http = UrlConnectionHttpClient.builder()
                .connectionTimeout(CONNECT_TIMEOUT)
                .socketTimeout(REQUEST_TIMEOUT);
        if (options.caFile().isPresent()) {
            TrustManager[] trust = trust(options.caFile().get());
            http.tlsTrustManagersProvider(() -> trust);
        }
        boolean isAmazon = options.endpoint().isEmpty();
        S3ClientBuilder client = S3Client.builder()
                .httpClientBuilder(http)
                .credentialsProvider(credentials())
                .region(options.region().map(Region::of).orElseGet(() -> region(isAmazon)))
                .crossRegionAccessEnabled(isAmazon)
                .forcePathStyle(!isAmazon)
                // Many compatible stores know neither the SDK's newer checksums nor its chunked encoding.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(service -> service.chunkedEncodingEnabled(false))
                .overrideConfiguration(calls -> calls.retryStrategy(AwsRetryStrategy.standardRetryStrategy().toBuilder()
                        .maxAttempts(MAX_ATTEMPTS)
                        .build()));
        options.endpoint().ifPresent(client::endpointOverride);
        return client.build();
    }

    private static DefaultCredentialsProvider credentials() throws NoCredentialsException {
        DefaultCredentialsProvider chain = DefaultCredentialsProvider.builder().build();
        try {
            chain.resolveCredentials();
            return chain;
        } catch (SdkException e) {
            chain.close();
            throw new NoCredentialsException(String.valueOf(e.getMessage()).replaceFirst("(?s)^.*?\\) : ", ""));
        }
    }

    /** For another store the instance metadata is not asked, which takes seconds outside AWS. Most of them accept any region. */
    private static Region region(boolean isAmazon) {
        AwsRegionProviderChain chain = isAmazon
                ? new DefaultAwsRegionProviderChain()
                : new AwsRegionProviderChain(new SystemSettingsRegionProvider(), new AwsProfileRegionProvider());
        try {
            return chain.getRegion();
        } catch (SdkException notSet) {
            return Region.US_EAST_1;
        }
    }

    private static TrustManager[] trust(Path caFile) throws IOException {
        try {
            return new TrustManager[] {
                TrustedCas.trustManagerOf(PemFile.read(caFile).certificates())
            };
        } catch (TlsFileException e) {
            throw new IOException("cannot use the CAs of the bucket: " + e.getMessage(), e);
        }
    }

    @Override
    public String urlOf(String key) {
        return ("s3://" + bucket + "/" + prefix + key).replaceFirst("/$", "");
    }

    @Override
    public void put(String key, ByteSource content) throws IOException {
        long bytes = content.size();
        String md5 = md5(content);
        Duration timeout = REQUEST_TIMEOUT.plusSeconds(bytes / MIN_BYTES_PER_SECOND);
        try {
            client.putObject(
                    put -> put.bucket(bucket)
                            .key(prefix + key)
                            .contentMD5(md5)
                            .storageClass(options.storageClass().orElse(null))
                            .overrideConfiguration(call -> call.apiCallAttemptTimeout(timeout)),
                    RequestBody.fromContentProvider(() -> open(content), bytes, "application/octet-stream"));
        } catch (SdkException e) {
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
        try {
            for (S3Object object : client.listObjectsV2Paginator(
                            list -> list.bucket(bucket).prefix(prefix + keyPrefix))
                    .contents()) {
                visitor.visit(
                        object.key().substring(prefix.length()), new Metadata(object.size(), object.lastModified()));
            }
        } catch (SdkException e) {
            throw failure("ListBucket", keyPrefix, e);
        }
    }

    @Override
    public void delete(String key) throws IOException {
        try {
            client.deleteObject(delete -> delete.bucket(bucket).key(prefix + key));
        } catch (NoSuchKeyException absent) {
            // Amazon's S3 reports a success for this, and some other stores do not.
        } catch (SdkException e) {
            throw failure("DeleteObject", key, e);
        }
    }

    /** @param action as a policy names it */
    private IOException failure(String action, String key, SdkException cause) {
        String reason;
        if (cause instanceof NoSuchBucketException) {
            reason = "there is no bucket " + bucket + "; create it first";
        } else if (cause instanceof S3Exception refusal) {
            reason = "the server answers " + refusal.statusCode() + " "
                    + Optional.ofNullable(refusal.awsErrorDetails().errorCode()).orElse("")
                    + (refusal.statusCode() == FORBIDDEN
                            ? "; check the credentials, $AWS_REGION, and that a policy allows s3:" + action
                            : ": " + refusal.awsErrorDetails().errorMessage());
        } else {
            boolean isTls = Throwables.getCausalChain(cause).stream().anyMatch(SSLException.class::isInstance);
            reason = options.endpoint().map(URI::toString).orElse("Amazon's S3") + ": " + Throwables.getRootCause(cause)
                    + (isTls ? "; a private CA belongs in --s3-ca, or in remote.ca of a node" : "");
        }
        return new IOException(action + " of " + urlOf(key) + " has failed: " + Names.escaped(reason), cause);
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
            this.end = position + body.response().contentLength();
        }

        private ResponseInputStream<GetObjectResponse> request() throws IOException {
            String range = "bytes=" + position + "-" + (limit == Long.MAX_VALUE ? "" : limit - 1);
            try {
                return client.getObject(
                        get -> get.bucket(bucket).key(prefix + key).range(range.equals("bytes=0-") ? null : range));
            } catch (NoSuchKeyException e) {
                throw new NoSuchFileException(urlOf(key));
            } catch (SdkException e) {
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
                } catch (IOException | SdkException e) {
                    if (attempt == MAX_ATTEMPTS || Thread.currentThread().isInterrupted()) {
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

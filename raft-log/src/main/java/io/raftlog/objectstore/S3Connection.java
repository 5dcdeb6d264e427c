package io.raftlog.objectstore;

import io.raftlog.tls.PemFile;
import io.raftlog.tls.TlsFileException;
import io.raftlog.tls.TrustedCas;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/**
 * The SDK's client for a set of {@link S3Options}. Credentials and the region come from AWS's default chains.
 *
 * <p>Thread-safe.
 *
 * @param route the server and its proxy, for messages
 */
record S3Connection(S3Client client, String route) {
    static final int MAX_ATTEMPTS = 8;

    /** Finds the credentials, and sends no request to the bucket. */
    static S3Connection open(S3Options options) throws IOException {
        if (options.endpoint().filter(endpoint -> endpoint.getHost() == null).isPresent()) {
            throw new IOException(options.endpoint().get()
                    + " has no valid host name; use a name without an underscore, or an IP address");
        }
        // Without an endpoint, the SDK follows these variables.
        Optional<String> server = options.endpoint()
                .map(URI::toString)
                .or(() -> Stream.of("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")
                        .map(System::getenv)
                        .filter(Objects::nonNull)
                        .findFirst());
        try {
            Optional<ProxyConfiguration> proxy =
                    Proxies.of(server.orElse("").startsWith("http:") ? "http" : "https", System.getenv());
            return new S3Connection(
                    client(options, HttpClients.builder(proxy)),
                    server.orElse("Amazon's S3").replaceFirst("//.*@", "//")
                            + proxy.map(used -> " (proxy " + used.host() + ":" + used.port() + ", unless in $NO_PROXY)")
                                    .orElse(""));
        } catch (RuntimeException e) {
            throw new IOException("cannot use the settings of the bucket: " + e.getMessage(), e);
        }
    }

    private static S3Client client(S3Options options, Apache5HttpClient.Builder http) throws IOException {
        HttpClients.makeDefault();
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
                .forcePathStyle(options.addressing()
                        .map(S3Options.Addressing.PATH::equals)
                        .orElse(!isAmazon))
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
}

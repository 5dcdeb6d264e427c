package io.raftlog.objectstore;

import static io.raftlog.objectstore.FakeAmazon.HOME;
import static io.raftlog.objectstore.FakeAmazon.PAGE_SIZE;
import static io.raftlog.objectstore.FakeAmazon.answer;
import static io.raftlog.objectstore.FakeAmazon.error;
import static io.raftlog.objectstore.StoreProcess.OK;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.objectstore.FakeAmazon.Answer;
import io.raftlog.objectstore.FakeAmazon.Request;
import io.raftlog.objectstore.FakeAmazon.Stall;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The store without an endpoint, over TLS. Amazon's names lead to {@link FakeAmazon}, which is also the proxy of {@code $HTTPS_PROXY}. */
@Slow("starts a JVM")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 2, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("NullAway.Init")
class S3StoreTest {
    private static final List<String> EACH_REQUEST = List.of("put key 1", "get key", "list key", "delete key");
    private static final String FAILURE = IOException.class.getName() + ": ";
    private static final String BASIC = "Basic " + Base64.getEncoder().encodeToString("ann:p@ss".getBytes(UTF_8));

    private FakeAmazon amazon;
    private StoreProcess store;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        amazon = new FakeAmazon();
        String proxy = "http://ann:p%40ss@127.0.0.1:" + amazon.port();
        store = new StoreProcess(
                folder,
                amazon.authority,
                Map.of(
                        "AWS_ACCESS_KEY_ID", "made-up",
                        "AWS_SECRET_ACCESS_KEY", "made-up",
                        "HTTPS_PROXY", proxy,
                        "HTTP_PROXY", proxy,
                        "NO_PROXY", "localhost, .store.test"));
    }

    @BeforeEach
    void reset() throws IOException {
        amazon.faults = _ -> null;
        amazon.objects.clear();
        amazon.requests.clear();
        amazon.tunnels.clear();
        assertThat(store.run("open")).isEqualTo(OK);
    }

    @AfterAll
    void stop() throws IOException {
        store.close();
        amazon.close();
    }

    @Test
    void anyFirstRequestFindsTheRegionOfTheBucket() throws IOException {
        Map<String, String> results = Map.of(
                "put new 0",
                OK,
                "put new 1",
                OK,
                "put new 6000",
                OK,
                "get old",
                "text",
                "list old",
                "[old]",
                "delete new",
                OK);
        amazon.objects.put("prod/old", "text".getBytes(UTF_8));
        for (var redirect : Map.of(
                        301, "PermanentRedirect", 307, "TemporaryRedirect", 400, "AuthorizationHeaderMalformed")
                .entrySet()) {
            amazon.faults = request -> isAtHome(request)
                    ? null
                    : error(redirect.getKey(), redirect.getValue(), "Not here.", "x-amz-bucket-region: " + HOME);
            for (var first : results.entrySet()) {
                store.run("open");
                amazon.requests.clear();

                assertThat(store.run(first.getKey())).as("%s", redirect).isEqualTo(first.getValue());
                assertThat(store.run("get old")).isEqualTo("text");

                assertThat(amazon.requests).map(S3StoreTest::isAtHome).containsExactly(false, true, true);
            }
        }
    }

    private static boolean isAtHome(Request request) {
        return request.host().equals("archive.s3." + HOME + ".amazonaws.com")
                && request.header("authorization").contains("/" + HOME + "/s3/");
    }

    @Test
    void aRefusalKeepsTheCodeAndTheMessageOfTheServer() throws IOException {
        record Refusal(int status, String code, String message) {}
        for (Refusal refusal : List.of(
                new Refusal(404, "NoSuchBucket", "The specified bucket does not exist"),
                new Refusal(400, "InvalidToken", "The provided token is malformed"),
                new Refusal(403, "InvalidObjectState", "The operation is not valid for the storage class"),
                new Refusal(403, "AccessDenied", "User: raftlog is not authorized to perform: kms:Decrypt"))) {
            amazon.faults = _ -> error(refusal.status(), refusal.code(), refusal.message());

            for (String command :
                    List.of("put key 0", "put key 1", "put key 2000", "get key", "list key", "delete key")) {
                assertThat(store.run(command))
                        .startsWith(FAILURE)
                        .contains(
                                "s3://archive/prod/key",
                                refusal.status() + " " + refusal.code() + ": " + refusal.message());
            }
        }
    }

    @LongRunning("waits for the SDK's retries")
    @Test
    void theLastAttemptKeepsTheCauseToo() throws IOException {
        amazon.faults = _ -> error(400, "ExpiredToken", "The provided token has expired.");

        assertThat(store.run("put key 1"))
                .startsWith(FAILURE)
                .contains("400 ExpiredToken: The provided token has expired");
    }

    @Test
    void aRefusalOfAProxyNamesItWithoutItsPassword() throws IOException {
        amazon.faults = _ -> answer("403 Blocked", "<html>Ask your administrator");

        for (String command : EACH_REQUEST) {
            assertThat(store.run(command))
                    .startsWith(FAILURE)
                    .contains("proxy 127.0.0.1:" + amazon.port(), "403 Blocked")
                    .doesNotContain("null", "p@ss", "p%40ss");
        }
    }

    @Test
    void aMalformedListingIsAFailureAndNotAShortOne() throws IOException {
        for (String body : List.of(
                "",
                "<html><body>Please log in</body></html>",
                "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
                "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>same</NextContinuationToken></ListBucketResult>",
                "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>prod/a</Key></Contents></ListBucketResult>")) {
            amazon.faults = _ -> answer("200 OK", body);

            assertThat(store.run("list a")).as(body).startsWith(FAILURE + "ListBucket");
        }
    }

    @Test
    void anEmptyObjectTakesOneRequest() throws IOException {
        for (int i = 0; i < 10; i++) {
            assertThat(store.run("put lease 0")).isEqualTo(OK);
        }

        assertThat(amazon.requests).hasSize(10);
    }

    @Test
    void throttlingAndBrokenDownloadsAreRetried() throws IOException {
        amazon.objects.put("prod/key", "0123456789".getBytes(UTF_8));
        amazon.faults = _ -> switch (amazon.requests.size()) {
            case 1 -> error(503, "SlowDown", "Please reduce your request rate.");
            case 2 -> new Answer("HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\n0123");
            default -> null;
        };

        assertThat(store.run("get key")).isEqualTo("0123456789");
        assertThat(store.run("get absent")).startsWith("java.nio.file.NoSuchFileException");
    }

    @Test
    void aStalledUploadIsRepeatedAfterItsDeadline() throws IOException {
        assertThatAStalledUploadIsRepeated();
    }

    @LongRunning("waits for a deadline")
    @Test
    void aStalledUploadIsAlsoRepeatedWithoutAProxy() throws IOException {
        store.run("open https://store.test:" + amazon.port());

        assertThatAStalledUploadIsRepeated();
        assertThat(amazon.tunnels).isEmpty();
    }

    private void assertThatAStalledUploadIsRepeated() throws IOException {
        amazon.faults = _ -> amazon.requests.size() == 1 ? new Stall() : null;

        assertThat(store.run("put segment 8192")).isEqualTo(OK);

        assertThat(amazon.objects.get("prod/segment")).hasSize(8 << 20);
    }

    @LongRunning("uploads 64 MiB")
    @Test
    void anUploadIsLargerThanTheHeap() throws IOException {
        assertThat(store.run("put segment 65536")).isEqualTo(OK);

        assertThat(amazon.objects.get("prod/segment")).hasSize(64 << 20);
    }

    @Test
    void aTopicIsDeletedPageByPageAndItsManifestsFirst() throws IOException {
        var topic = new UUID(1, 2);
        List<Integer> partitions = IntStream.range(0, PAGE_SIZE + 2).boxed().toList();
        for (int partition : partitions) {
            for (String name : List.of("0.index", "0.log", "1.index", "1.log", "manifest-1")) {
                amazon.objects.put("prod/topics/" + topic + "/" + partition + "/" + name, new byte[0]);
            }
        }
        amazon.objects.put("prod/catalog/" + topic + "-orders", new byte[0]);
        amazon.objects.put("prod/topics/other/0/0.log", new byte[0]);

        assertThat(store.run("partitions " + topic)).isEqualTo(partitions.toString());
        assertThat(amazon.requests).as("two pages of folders, and an empty one").hasSize(3);
        assertThat(store.run("delete-topic " + topic)).isEqualTo(OK);

        assertThat(amazon.objects).containsOnlyKeys("prod/topics/other/0/0.log");
        assertThat(amazon.requests.stream()
                        .filter(request -> !request.isListing())
                        .limit(partitions.size()))
                .allMatch(request -> request.key().contains("manifest-"));
        int deletedSinceListing = 0;
        for (Request request : amazon.requests) {
            deletedSinceListing = request.isListing() ? 0 : deletedSinceListing + 1;
            assertThat(deletedSinceListing).as("a page, and the entry").isLessThanOrEqualTo(PAGE_SIZE + 1);
        }
    }

    @Test
    void theProxyGetsItsLoginAtOnce() throws IOException {
        assertThat(store.run("put key 1")).isEqualTo(OK);
        assertThat(amazon.tunnels)
                .map(tunnel -> tunnel.header("proxy-authorization"))
                .containsExactly(BASIC);
        assertThat(amazon.requests.getLast().headers()).doesNotContainKey("proxy-authorization");

        store.run("open http://plain.test");
        assertThat(store.run("put key 1")).isEqualTo(OK);
        assertThat(amazon.requests.getLast().header("proxy-authorization")).isEqualTo(BASIC);
    }

    @Test
    void anotherStoreHasTheBucketInThePathOrInTheHost() throws IOException {
        for (String addressing : List.of("", " path", " virtual")) {
            store.run("open https://store.test:" + amazon.port() + addressing);
            assertThat(store.run("put key 1")).isEqualTo(OK);
        }

        assertThat(amazon.requests)
                .map(request -> request.host() + request.target())
                .containsExactly(
                        "store.test/archive/prod/key", "store.test/archive/prod/key", "archive.store.test/prod/key");
        assertThat(amazon.requests).noneMatch(request -> request.headers().containsKey("proxy-authorization"));
        assertThat(amazon.tunnels).as("$NO_PROXY has these hosts").isEmpty();
        assertThat(store.run("open http://minio_1:9000")).startsWith(FAILURE).contains("underscore");
    }

    @LongRunning("starts a second JVM")
    @Test
    void aPodAssumesItsRoleThroughTheProxy(@TempDir Path folder) throws Exception {
        amazon.faults = request -> !request.host().startsWith("sts.") ? null : answer("200 OK", """
                <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                <AccessKeyId>of-the-role</AccessKeyId><SecretAccessKey>made-up</SecretAccessKey>
                <SessionToken>made-up</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
                </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>""");
        Map<String, String> variables = Map.of(
                "AWS_ROLE_ARN",
                "arn:aws:iam::111122223333:role/raftlog",
                "AWS_WEB_IDENTITY_TOKEN_FILE",
                Files.writeString(folder.resolve("token"), "made-up").toString(),
                "HTTPS_PROXY",
                "127.0.0.1:" + amazon.port());

        try (var pod = new StoreProcess(folder, amazon.authority, variables)) {
            assertThat(pod.run("open")).isEqualTo(OK);
            assertThat(pod.run("put key 1")).isEqualTo(OK);
        }

        assertThat(amazon.requests.getLast().header("authorization")).contains("Credential=of-the-role/");
    }
}

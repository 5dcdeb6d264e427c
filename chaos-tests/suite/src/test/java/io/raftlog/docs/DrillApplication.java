package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.HandlerOptions;
import io.raftlog.client.ProcessOptions;
import io.raftlog.client.Profile;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.Subscription;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.serialization.Serdes.StringSerde;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.jspecify.annotations.Nullable;

/**
 * The application of {@link DrillTest}, and of the upgrade in {@link OperationsTest}. A shop writes {@code orders}. For each, Kafka Streams writes one record to {@code invoices} and the
 * SDK one to {@code receipts}, both exactly once, and a worker of the queue {@code shipping} runs a job. Each part has its own login.
 *
 * <p>The shop closes at the end of standard input. A failure of any other part ends the program.
 */
final class DrillApplication {
    /** The order whose job fails, until the file {@value #REPAIRED} exists in the program's directory. */
    static final String POISON = "poison";

    static final String REPAIRED = "repaired";

    /** An order with this prefix has a job that runs until a file with the order's name exists in the program's directory. */
    static final String LONG = "long-";

    /** Creates the topics and the logins, in the working directory. */
    static final String SETUP = """
            for topic in orders invoices receipts archive; do raftlog topic create $topic --partitions 2; done
            user() {
                name=$1 client=$2 file=$3; shift 3
                echo a-password-of-$name >password
                raftlog user create $name --password-from password "$@"
                raftlog user config $name --password-from password --for $client --to $file
            }
            user shop raftlog shop.profile --writes orders,archive
            user billing java billing.properties --streams billing --reads orders --writes invoices
            user backoffice raftlog backoffice.profile --reads orders --writes receipts --group receipts --group shipping
            user auditor raftlog auditor.profile --reads orders,invoices,receipts
            """;

    private static final String SDK = "sdk ";
    private static final String BEGUN = "begun ";
    private static final String ACKNOWLEDGED = "acknowledged ";
    private static final String SHIPPED = "shipped ";
    private static final String CLOSED = "closed";
    private static final long ORDER_INTERVAL_MS = 200;

    /** Longer than the defaults, because both sites share the cores of one host. */
    private static final Duration COMMIT_INTERVAL = Duration.ofMillis(500);

    /** The program, running on a simulated machine. It ends with the machine. */
    record Running(Process process, Path output, Path errors) {
        List<String> acknowledged() throws IOException {
            return printed(ACKNOWLEDGED);
        }

        /** The orders whose jobs have succeeded, once for each run of the job. */
        List<String> shipped() throws IOException {
            return printed(SHIPPED);
        }

        /** The orders whose long jobs have begun, once for each run of the job. */
        List<String> begun() throws IOException {
            return printed(BEGUN);
        }

        /** The location from which the SDK was loaded. */
        String sdk() throws IOException {
            return printed(SDK).get(0);
        }

        private List<String> printed(String prefix) throws IOException {
            String text = Files.readString(output);
            return text.substring(0, text.lastIndexOf('\n') + 1)
                    .lines()
                    .filter(line -> line.startsWith(prefix))
                    .map(line -> line.substring(prefix.length()))
                    .toList();
        }

        /** Waits until this many further orders are acknowledged. */
        void awaitOrders(int count) throws IOException {
            int before = acknowledged().size();
            NetworkHosts.await(
                    "new orders", () -> requireAlive() && acknowledged().size() >= before + count);
        }

        /** Stops the orders, and waits for their outcomes. */
        void closeShop() throws IOException {
            process.getOutputStream().close();
            NetworkHosts.await(
                    "the last orders", () -> requireAlive() && !printed(CLOSED).isEmpty());
        }

        boolean requireAlive() {
            assertThat(process.isAlive())
                    .as("the application runs; see %s", errors)
                    .isTrue();
            return true;
        }

        void kill() {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.onExit().join();
        }
    }

    private DrillApplication() {}

    /**
     * @param name the prefix of the orders
     * @param host replaces the addresses in the logins
     * @param folder has the logins {@code shop.profile}, {@code backoffice.profile} and {@code billing.properties}
     * @param sdk the jars of another version of the SDK, if any
     */
    static Running start(NetworkHosts hosts, String machine, String name, String host, Path folder, Path... sdk)
            throws IOException {
        String script = "cd %s; exec \"$JAVA_HOME/bin/java\" %s %s %s %s"
                .formatted(
                        NetworkHosts.quote(folder.toString()),
                        NetworkHosts.SMALL_JVM,
                        DrillApplication.class.getName(),
                        name,
                        host);
        Path output = folder.resolve(name + ".txt");
        Path errors = folder.resolve(name + "-errors.txt");
        ProcessBuilder program =
                hosts.command(machine, script).redirectOutput(output.toFile()).redirectError(errors.toFile());
        String first = Stream.of(sdk).map(jar -> jar + File.pathSeparator).collect(Collectors.joining());
        program.environment().put("CLASSPATH", first + System.getProperty("java.class.path"));
        return new Running(program.start(), output, errors);
    }

    public static void main(String[] arguments) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> fail(failure));
        String host = arguments[1];
        System.out.println(
                SDK + RaftlogClient.class.getProtectionDomain().getCodeSource().getLocation());
        startBilling(host, arguments[0]);
        startBackOffice(connect("backoffice.profile", host));
        runShop(connect("shop.profile", host), arguments[0]);
    }

    private static RaftlogClient connect(String file, String host) throws IOException {
        var settings = new EnumMap<>(Profile.read(Path.of(file)).settings());
        settings.put(Profile.Key.BOOTSTRAP_SERVERS, host + ":9401");
        settings.remove(Profile.Key.CLUSTER_ID);
        return RaftlogClient.connect(new Profile(settings).clientConfig());
    }

    private static void startBilling(String host, String name) throws IOException {
        var settings = new Properties();
        try (Reader file = Files.newBufferedReader(Path.of("billing.properties"))) {
            settings.load(file);
        }
        settings.put("bootstrap.servers", host + ":9092");
        settings.put("application.id", "billing");
        settings.put("processing.guarantee", "exactly_once_v2");
        settings.put("commit.interval.ms", COMMIT_INTERVAL.toMillis());
        settings.put("state.dir", "streams-" + name);
        settings.put("default.key.serde", StringSerde.class);
        settings.put("default.value.serde", StringSerde.class);
        var topology = new StreamsBuilder();
        topology.stream("orders").to("invoices");
        var streams = new KafkaStreams(topology.build(), settings);
        streams.setUncaughtExceptionHandler(failure -> {
            fail(failure);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
    }

    private static void startBackOffice(RaftlogClient client) {
        Subscription receipts = client.consumer(Serdes.string(), Serdes.string())
                .group("receipts")
                .topics("orders")
                .process(
                        (order, out) -> out.send("receipts", order.key(), order.value()),
                        ProcessOptions.defaults().withCommitInterval(COMMIT_INTERVAL));
        Subscription shipping = client.consumer(Serdes.string(), Serdes.string())
                .queue("shipping")
                .topics("orders")
                .handle(
                        order -> ship(order.value()),
                        HandlerOptions.defaults().withConcurrency(8).withRetryDelays(Duration.ofSeconds(1)));
        List.of(receipts, shipping).forEach(each -> each.whenStopped().whenComplete((none, failure) -> fail(failure)));
    }

    private static void ship(@Nullable String order) throws IOException {
        if (order != null && order.startsWith(LONG)) {
            System.out.println(BEGUN + order);
            await().pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .forever()
                    .until(() -> Files.exists(Path.of(order)));
        }
        if (POISON.equals(order) && !Files.exists(Path.of(REPAIRED))) {
            throw new IOException("no address");
        }
        System.out.println(SHIPPED + order);
    }

    private static void runShop(RaftlogClient client, String name) throws IOException, InterruptedException {
        try (var producer = client.producer(Serdes.string(), Serdes.string()).build()) {
            var orders = new AtomicInteger();
            Runnable sendNext = () -> {
                String order = name + "-" + orders.incrementAndGet();
                producer.send("orders", order, order).whenComplete((written, failure) -> {
                    if (failure == null) {
                        System.out.println(ACKNOWLEDGED + order);
                    } else {
                        System.err.println(order + " was not acknowledged: " + failure);
                    }
                });
            };
            ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
            timer.scheduleWithFixedDelay(sendNext, 0, ORDER_INTERVAL_MS, TimeUnit.MILLISECONDS);
            System.in.transferTo(OutputStream.nullOutputStream());
            timer.shutdown();
            assertThat(timer.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        }
        System.out.println(CLOSED);
    }

    private static void fail(@Nullable Throwable failure) {
        new AssertionError("a part of the application has stopped", failure).printStackTrace();
        Runtime.getRuntime().halt(1);
    }
}

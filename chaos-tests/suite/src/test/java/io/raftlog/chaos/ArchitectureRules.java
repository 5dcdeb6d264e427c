package io.raftlog.chaos;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.codeUnits;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the dependency rules of docs/design/architecture.md. */
class ArchitectureRules {
    /** One line of the module diagram: {@code raft-log ─► protocol}. */
    private static final Pattern ARROW = Pattern.compile("^ +([a-z-]+) +─► +([a-z, -]+)$", Pattern.MULTILINE);

    private static final Map<String, String> MODULE_OF_PACKAGE = Map.ofEntries(
            Map.entry("record", "protocol"),
            Map.entry("model", "protocol"),
            Map.entry("protocol", "protocol"),
            Map.entry("common", "protocol"),
            Map.entry("client", "client"),
            Map.entry("log", "raft-log"),
            Map.entry("format", "raft-log"),
            Map.entry("budget", "raft-log"),
            Map.entry("eventloop", "raft-log"),
            Map.entry("tls", "raft-log"),
            Map.entry("objectstore", "raft-log"),
            Map.entry("partition", "raft-log"),
            Map.entry("raft", "raft-log"),
            Map.entry("metadata", "partition-manager"),
            Map.entry("broker", "partition-manager"),
            Map.entry("peer", "partition-manager"),
            Map.entry("history", "checker"),
            Map.entry("checker", "checker"),
            Map.entry("tools.cluster", "local"),
            Map.entry("tools.proxy", "local"),
            Map.entry("tools.admin", "admin"),
            Map.entry("tools.console", "console"),
            Map.entry("tools", "cli"),
            Map.entry("verify", "verify"),
            Map.entry("fault", "verify"),
            Map.entry("demo", "verify"),
            Map.entry("junit", "junit"),
            // This package has the annotations that assign the chaos tests to a tier.
            Map.entry("tier", "protocol"),
            Map.entry("release", "chaos-tests"),
            Map.entry("chaos", "chaos-tests"));

    /**
     * The subpackages of {@code io.raftlog.broker}, from the top layer down. The classes in {@code io.raftlog.broker}
     * itself wire the layers together.
     */
    private static final List<List<String>> NODE_LAYERS = List.of(
            List.of("metrics"),
            List.of("listener"),
            List.of("login"),
            List.of("api"),
            List.of("group", "transaction"),
            List.of("cluster"),
            List.of("access"),
            List.of("storage"),
            List.of("config", "halt", "runtime"));

    private static final ImportOption NO_TEST_JARS = location -> !location.contains("-tests.jar");

    private static final String[] PUBLIC_CLIENT = {
        "io.raftlog.client", "io.raftlog.client.admin", "io.raftlog.client.error", "io.raftlog.client.integration"
    };

    /** The classes of the log that are public only because the compaction package needs them. */
    private static final Set<String> SEGMENTS =
            Set.of("Segment", "SegmentFiles", "SegmentIndexes", "SealedSegment", "BatchCursor", "BatchReader");

    /**
     * The production classes and the chaos tests. The module diagram shows the chaos tests as a module of their own.
     */
    private static final JavaClasses PRODUCTION_AND_CHAOS = new ClassFileImporter()
            .withImportOption(location -> ImportOption.Predefined.DO_NOT_INCLUDE_TESTS.includes(location)
                    || location.contains("/io/raftlog/chaos/"))
            .withImportOption(NO_TEST_JARS)
            .importPackages("io.raftlog");

    private static final JavaClasses PRODUCTION =
            PRODUCTION_AND_CHAOS.that(JavaClass.Predicates.resideOutsideOfPackage("io.raftlog.chaos.."));

    @Test
    void onlyTheRaftPackageImportsRatis() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.raftlog.raft..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.apache.ratis..")
                .check(PRODUCTION);
    }

    @Test
    void onlyTheObjectStoreImportsTheSdkOfAws() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.raftlog.objectstore..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("software.amazon..")
                .check(PRODUCTION);
    }

    /** Jackson 2 is on the class path only for Avro and Kafka. Jackson 3 has kept its annotations. */
    @Test
    void noClassImportsJackson2() {
        noClasses()
                .should()
                .dependOnClassesThat(resideInAPackage("com.fasterxml.jackson..")
                        .and(DescribedPredicate.not(resideInAPackage("com.fasterxml.jackson.annotation"))))
                .check(PRODUCTION_AND_CHAOS);
    }

    /** Kafka's {@code ConfigDef}, a public API, may be used anywhere. */
    @Test
    void onlyTheHostedCoordinatorTheKafkaListenerAndKafkaClientsImportKafka() {
        noClasses()
                .that()
                .resideOutsideOfPackages(
                        "io.raftlog.broker.group.hosted..",
                        "io.raftlog.broker.listener.kafka..",
                        "io.raftlog.client.integration..",
                        "io.raftlog.fault.hostile..",
                        "io.raftlog.tools.kafka..",
                        "io.raftlog.verify.kafka..")
                .and()
                .doNotHaveFullyQualifiedName("io.raftlog.broker.config.GroupSettings")
                .and()
                .doNotHaveFullyQualifiedName("io.raftlog.broker.config.TlsSettings")
                .should()
                .dependOnClassesThat(resideInAPackage("org.apache.kafka..")
                        .and(DescribedPredicate.not(resideInAPackage("org.apache.kafka.common.config.."))))
                .check(PRODUCTION);
    }

    @Test
    void theHostedCoordinatorIsUsedOnlyThroughItsPublicClasses() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.raftlog.broker.group.hosted..")
                .should()
                .dependOnClassesThat(resideInAPackage("io.raftlog.broker.group.hosted..")
                        .and(DescribedPredicate.not(simpleName("HostedGroups").or(simpleName("KafkaGroups")))))
                .check(PRODUCTION);
    }

    @Test
    void onlyTransportPackagesImportGrpcAndNetty() {
        noClasses()
                .that()
                .resideOutsideOfPackages(
                        "io.raftlog.broker.listener.grpc..",
                        "io.raftlog.broker.listener.http..",
                        "io.raftlog.broker.listener.kafka..",
                        "io.raftlog.broker.listener.network..",
                        "io.raftlog.client.internal.routing..",
                        "io.raftlog.eventloop",
                        "io.raftlog.fault.hostile..",
                        "io.raftlog.protocol.v1..",
                        "io.raftlog.raft.transport",
                        "io.raftlog.tools.console.web..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.grpc..", "io.netty..")
                .check(PRODUCTION);
    }

    @Test
    void theEventLoopsAndTheRaftPortImportNoGrpc() {
        noClasses()
                .that()
                .resideInAnyPackage("io.raftlog.eventloop", "io.raftlog.raft..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.grpc..")
                .check(PRODUCTION);
    }

    @Test
    void statesAndRecordsTouchNoFileThreadClockOrRandomness() {
        noClasses()
                .that()
                .haveSimpleNameEndingWith("State")
                .or()
                .resideInAPackage("io.raftlog.record..")
                .should()
                .dependOnClassesThat(
                        resideInAnyPackage("java.nio.file..", "java.nio.channels..", "java.util.concurrent..")
                                .or(belongToAnyOf(File.class, Thread.class, Clock.class, Instant.class, Random.class)))
                .check(PRODUCTION);
    }

    @Test
    void eachLayerOfTheNodeUsesOnlyTheLayersBelowIt() {
        List<String> above = new ArrayList<>(List.of("io.raftlog.broker"));
        for (List<String> layer : NODE_LAYERS) {
            List<String> packages = layer.stream()
                    .map(name -> "io.raftlog.broker." + name + "..")
                    .toList();
            noClasses()
                    .that()
                    .resideInAnyPackage(packages.toArray(String[]::new))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(above.toArray(String[]::new))
                    .check(PRODUCTION);
            above.addAll(packages);
        }
        classes()
                .that()
                .resideInAPackage("io.raftlog.broker..")
                .should()
                .resideInAnyPackage(above.toArray(String[]::new))
                .check(PRODUCTION);
    }

    /**
     * Listeners may call {@code KafkaGroups} directly. It takes Kafka's message types, which the {@code api} package
     * must not use.
     */
    @Test
    void listenersUseOnlyTheApiAndValues() {
        DescribedPredicate<JavaClass> state = resideInAnyPackage(
                        "io.raftlog.broker.group..",
                        "io.raftlog.broker.transaction..",
                        "io.raftlog.broker.cluster..",
                        "io.raftlog.broker.storage..",
                        "io.raftlog.broker.halt..")
                .and(DescribedPredicate.describe("are not value types", type -> !isValue(type)))
                .and(DescribedPredicate.not(simpleName("KafkaGroups")));
        noClasses()
                .that()
                .resideInAPackage("io.raftlog.broker.listener..")
                .should()
                .dependOnClassesThat(state.or(simpleName("LocalPartition")).or(simpleName("LatestMetadata")))
                .check(PRODUCTION);
    }

    private static boolean isValue(JavaClass type) {
        return type.isRecord() || type.isEnum() || type.reflect().isSealed();
    }

    @Test
    void packagesFormNoCycle() {
        slices().matching("io.raftlog.(**)")
                .should()
                .beFreeOfCycles()
                // The SDK's entry point has to create its implementation.
                .ignoreDependency(simpleName("RaftlogClient"), simpleName("RoutedClient"))
                .check(PRODUCTION);
    }

    @Test
    void othersUseOnlyThePortsAndTheHostOfRaft() {
        othersUseOnly("io.raftlog.raft", "io.raftlog.raft", "io.raftlog.raft.host");
    }

    @Test
    void othersUseOnlyThePublicPackagesOfTheClient() {
        othersUseOnly("io.raftlog.client", PUBLIC_CLIENT);
    }

    @Test
    void othersUseOnlyTheNodeItsConfigurationItsHaltsAndItsNettyHandlers() {
        othersUseOnly(
                "io.raftlog.broker",
                "io.raftlog.broker",
                "io.raftlog.broker.config",
                "io.raftlog.broker.halt",
                "io.raftlog.broker.listener.network");
    }

    /** The segment classes are public only because compaction, a subpackage of the log, rewrites segments. */
    @Test
    void onlyTheLogPackageUsesSegments() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.raftlog.log..")
                .should()
                .dependOnClassesThat(resideInAPackage("io.raftlog.log")
                        .and(DescribedPredicate.describe(
                                "rewrite segments", type -> SEGMENTS.contains(type.getSimpleName()))))
                .check(PRODUCTION);
    }

    private static void othersUseOnly(String parent, String... open) {
        noClasses()
                .that()
                .resideOutsideOfPackage(parent + "..")
                .should()
                .dependOnClassesThat(
                        resideInAPackage(parent + "..").and(DescribedPredicate.not(resideInAnyPackage(open))))
                .check(PRODUCTION);
    }

    @Test
    void thePublicClientHoldsOnlyPublicTypes() {
        classes()
                .that()
                .resideInAnyPackage(PUBLIC_CLIENT)
                .and()
                .areTopLevelClasses()
                .and()
                .doNotHaveSimpleName("package-info")
                .should()
                .bePublic()
                .check(PRODUCTION);
    }

    @Test
    void onlyTheEntryPointOfThePublicClientDependsOnItsImplementation() {
        noClasses()
                .that()
                .resideInAnyPackage(PUBLIC_CLIENT)
                .and()
                .doNotHaveSimpleName("RaftlogClient")
                .should()
                .dependOnClassesThat(resideInAPackage("io.raftlog.client..")
                        .and(DescribedPredicate.not(resideInAnyPackage(PUBLIC_CLIENT))))
                .check(PRODUCTION);
    }

    @Test
    void onlyTheIntegrationsOfTheClientNeedOptionalLibraries() {
        noClasses()
                .that()
                .resideInAPackage("io.raftlog.client..")
                .and()
                .resideOutsideOfPackage("io.raftlog.client.integration")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.raftlog.client.integration", "io.micrometer..", "io.opentelemetry..", "org.apache.kafka..")
                .check(PRODUCTION);
    }

    @Test
    void thePublicClientExposesNoTransportType() {
        codeUnits()
                .that()
                .areDeclaredInClassesThat(resideInAnyPackage(PUBLIC_CLIENT))
                .and()
                .arePublic()
                .should(mentionNothingFrom(
                        "io.grpc",
                        "io.netty",
                        "com.google.protobuf",
                        "io.raftlog.protocol.v1",
                        "io.raftlog.record.Record"))
                .check(PRODUCTION);
    }

    private static ArchCondition<JavaCodeUnit> mentionNothingFrom(String... packages) {
        return new ArchCondition<>("mention no type of " + String.join(", ", packages)) {
            @Override
            public void check(JavaCodeUnit method, ConditionEvents events) {
                for (JavaClass type : method.getAllInvolvedRawTypes()) {
                    for (String forbidden : packages) {
                        if (type.getName().startsWith(forbidden)) {
                            events.add(SimpleConditionEvent.violated(
                                    method, method.getFullName() + " mentions " + type.getName()));
                        }
                    }
                }
            }
        };
    }

    @Test
    void theModuleDiagramMatchesTheImports() throws IOException {
        assertThat(drawn()).isEqualTo(imported());
    }

    private static Map<String, Set<String>> drawn() throws IOException {
        var arrows = new TreeMap<String, Set<String>>();
        Matcher line = ARROW.matcher(Files.readString(Path.of("../../docs/design/architecture.md")));
        while (line.find()) {
            arrows.put(line.group(1), new TreeSet<>(Set.of(line.group(2).trim().split(" *, *"))));
        }
        return arrows;
    }

    private static Map<String, Set<String>> imported() {
        var arrows = new TreeMap<String, Set<String>>();
        for (JavaClass from : PRODUCTION_AND_CHAOS) {
            from.getDirectDependenciesFromSelf().stream()
                    .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                    .filter(to -> to.getPackageName().startsWith("io.raftlog"))
                    .map(ArchitectureRules::module)
                    .filter(to -> !to.equals(module(from)))
                    .forEach(to -> arrows.computeIfAbsent(module(from), f -> new TreeSet<>())
                            .add(to));
        }
        return arrows;
    }

    private static String module(JavaClass type) {
        String[] names = type.getPackageName().split("\\.");
        String top = names[2];
        String module = MODULE_OF_PACKAGE.getOrDefault(
                names.length > 3 ? top + "." + names[3] : top, MODULE_OF_PACKAGE.get(top));
        assertThat(module).as("module of %s", type.getName()).isNotNull();
        return module;
    }
}

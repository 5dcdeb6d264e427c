package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.junit.jupiter.api.Test;

/**
 * Checks that no field of an advertised version of Kafka's requests is ignored in silence. Either a node reads it, by
 * itself or through the code of Kafka that it calls, or docs/reference/kafka.md lists it.
 */
class KafkaFieldRules {
    private static final String NODE = "io.raftlog.broker";
    private static final String LISTENER = NODE + ".listener.kafka";

    /** A row of the page's table: its requests, and its fields. */
    private static final Pattern ROW = Pattern.compile("(?m)^\\| (`.+?) \\| (.+?) \\|");

    private static final Pattern NAME = Pattern.compile("`(\\w+)`");

    /** These are read, but only to parse, validate or authorize the request, or for a rule that does not apply here. */
    private static final Set<String> READ_BUT_IGNORED = Set.of(
            "AddOffsetsToTxn.group_id",
            "ApiVersions.client_software_name",
            "ApiVersions.client_software_version",
            "OffsetCommit.retention_time_ms",
            "Produce.timeout_ms",
            "ShareFetch.min_bytes");

    /** These are read without their accessors: as the keys of collections, or by {@code equals}. */
    private static final Set<String> READ_INDIRECTLY = Set.of(
            "CreateTopics.partition_index",
            "DescribeLogDirs.topic",
            "DescribeQuorum.partition_index",
            "DescribeQuorum.partitions",
            "DescribeQuorum.topic_name");

    private final JavaClasses classes = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !location.contains("-tests.jar") && !location.contains("/generated/"))
            .importPackages(NODE, "org.apache.kafka.common.requests", "org.apache.kafka.coordinator.group");

    @Test
    void thePageListsExactlyTheFieldsThatNoNodeReads() throws IOException, ReflectiveOperationException {
        String page = Repository.read("docs/reference/kafka.md");
        String table = page.split("### Fields of requests that are ignored")[1].split("\n#")[0];
        Set<String> listed = new TreeSet<>();
        Set<String> refused = new HashSet<>();
        for (MatchResult row : ROW.matcher(table).results().toList()) {
            for (String request : names(row.group(1))) {
                names(row.group(2)).forEach(field -> listed.add(request + "." + field));
                if (row.group(2).equals("all")) {
                    refused.add(request);
                }
            }
        }
        Set<String> called = calledMethods();

        Set<String> ignored = new TreeSet<>(READ_BUT_IGNORED);
        for (ApiKeys api : served()) {
            if (!refused.contains(api.name)) {
                unreadFields(api, called).forEach(field -> ignored.add(api.name + "." + field));
            }
        }
        ignored.removeAll(READ_INDIRECTLY);

        assertThat(listed).containsExactlyInAnyOrderElementsOf(ignored);
    }

    private static List<String> names(String cell) {
        return NAME.matcher(cell).results().map(name -> name.group(1)).toList();
    }

    /** The requests that the listener names. It cannot advertise any other. */
    private List<ApiKeys> served() {
        return classes.stream()
                .filter(type -> type.getPackageName().equals(LISTENER))
                .flatMap(type -> type.getFieldAccessesFromSelf().stream())
                .map(JavaFieldAccess::getTarget)
                .filter(field -> field.getRawType().isEquivalentTo(ApiKeys.class)
                        && field.getOwner().isEquivalentTo(ApiKeys.class))
                .map(field -> ApiKeys.valueOf(field.getName()))
                .distinct()
                .toList();
    }

    /** The {@link #key} of each method that a node calls, directly or through the imported classes of Kafka. */
    private Set<String> calledMethods() {
        Deque<JavaCodeUnit> pending = new ArrayDeque<>();
        classes.stream()
                .filter(type -> type.getPackageName().startsWith(NODE))
                .map(JavaClass::getCodeUnits)
                .forEach(pending::addAll);
        Set<JavaCodeUnit> seen = new HashSet<>(pending);
        Set<String> called = new HashSet<>();
        while (!pending.isEmpty()) {
            JavaCodeUnit caller = pending.remove();
            List<CodeUnitAccessTarget> targets = new ArrayList<>();
            caller.getCallsFromSelf().forEach(call -> targets.add(call.getTarget()));
            caller.getCodeUnitReferencesFromSelf().forEach(reference -> targets.add(reference.getTarget()));
            for (CodeUnitAccessTarget target : targets) {
                called.add(key(target.getOwner().getName(), target.getName()));
                // An error response only echoes the request.
                if (classes.contain(target.getOwner().getName())
                        && !target.getName().contains("ErrorResponse")) {
                    target.resolveMember().filter(seen::add).ifPresent(pending::add);
                }
            }
        }
        return called;
    }

    private static List<String> unreadFields(ApiKeys api, Set<String> called) throws ReflectiveOperationException {
        Class<?> request = api.messageType.newRequest().getClass();
        List<String> unread = new ArrayList<>();
        for (Class<?> struct : Stream.concat(Stream.of(request), Stream.of(request.getClasses()))
                .toList()) {
            if (Collection.class.isAssignableFrom(struct)) {
                continue;
            }
            Schema[] schemas = (Schema[]) struct.getField("SCHEMAS").get(null);
            Arrays.stream(schemas)
                    .limit(api.latestVersion(false) + 1L)
                    .skip(api.oldestVersion())
                    .filter(Objects::nonNull)
                    .flatMap(schema -> Stream.of(schema.fields()))
                    .flatMap(KafkaFieldRules::fieldNames)
                    .filter(field -> !called.contains(key(struct.getName(), field)))
                    .forEach(unread::add);
        }
        return unread;
    }

    private static Stream<String> fieldNames(BoundField field) {
        return field.def.type instanceof TaggedFields tagged
                ? tagged.fields().values().stream().map(each -> each.name)
                : Stream.of(field.def.name);
    }

    /** Equal for a field and its accessor, such as {@code timeout_ms} and {@code timeoutMs}. */
    private static String key(String owner, String member) {
        return owner + "#" + member.replace("_", "").toLowerCase(Locale.ROOT);
    }
}

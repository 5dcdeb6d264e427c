package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.coordinator.group.generated.CoordinatorRecordType;
import org.junit.jupiter.api.Test;

class GroupRecordSerdeTest {
    /**
     * In a rolling upgrade, a node of the previous release may become the coordinator, and loads what this one wrote. It
     * skips unknown tagged fields, but a new type or version may be written only from the next cluster level on.
     */
    @Test
    void theLibraryHasOnlyTheRecordTypesAndVersionsOfThePreviousRelease() {
        String types = Stream.of(CoordinatorRecordType.values())
                .map(type -> type.id() + "v" + type.highestSupportedVersion())
                .collect(Collectors.joining(" "));

        assertThat(types)
                .isEqualTo(
                        "0v0 1v4 2v4 3v0 4v0 5v0 6v0 7v0 8v0 10v0 11v0 12v0 13v0 14v0 15v0 16v0 17v0 19v0 20v0 21v0 22v0 23v0");
    }
}

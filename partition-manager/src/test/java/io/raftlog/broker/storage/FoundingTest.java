package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ticker;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.metadata.FoundingId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FoundingTest {
    private static final Map<String, FoundingId> IDS = Map.of(
            "march",
            foundedAt("2026-03-01T10:00:00Z"),
            "july",
            foundedAt("2026-07-01T10:00:00Z"),
            "upgraded",
            new FoundingId(UUID.nameUUIDFromBytes(new byte[] {1})),
            "other upgraded",
            new FoundingId(UUID.nameUUIDFromBytes(new byte[] {2})));

    @TempDir
    Path directory;

    private long nowNanos;

    /** "new" and "used" have no id. A used directory is one of a cluster below level 3. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            new,      new,            true,  new
            new,      used,           true,  new
            new,      march,          true,  march
            new,      upgraded,       true,  upgraded
            used,     new,            true,  used
            used,     used,           true,  used
            used,     march,          false, used
            used,     upgraded,       true,  upgraded
            march,    new,            true,  march
            march,    used,           false, march
            march,    march,          true,  march
            march,    july,           false, march
            march,    upgraded,       false, march
            upgraded, used,           true,  upgraded
            upgraded, march,          false, upgraded
            upgraded, other upgraded, false, upgraded
            """)
    void aDirectoryMeetsOnlyItsOwnFoundingAndNeverChangesIt(String own, String peer, boolean admitted, String after)
            throws Exception {
        Founding founding = directoryOf(own);

        Optional<String> refusal = founding.meet(2, idOf(peer), !peer.equals("new"));

        assertThat(refusal.isEmpty()).isEqualTo(admitted);
        assertThat(founding.notices().isEmpty()).isEqualTo(admitted);
        assertThat(open(true).id()).isEqualTo(idOf(after));
    }

    @Test
    void aConflictNamesBothFoundingsUntilTheOtherNodesAreGoneOrReplaced() throws Exception {
        Founding founding = directoryOf("july");
        founding.meet(3, idOf("march"), true);
        founding.meet(2, idOf("march"), true);

        assertThat(founding.notices().getFirst().message())
                .endsWith("node 1 belongs to one founded at 2026-07-01T10:00:00Z, and nodes [2, 3] to one founded at"
                        + " 2026-03-01T10:00:00Z");
        assertThat(founding.olderNodes()).isEqualTo(2);
        founding.meet(2, idOf("july"), true);
        assertThat(founding.olderNodes()).isEqualTo(1);
        nowNanos += Duration.ofMinutes(1).toNanos();
        assertThat(founding.notices()).isEmpty();
    }

    @Test
    void theNodesOfALaterFoundingDoNotCountAgainstAnEarlierOne() throws Exception {
        Founding founding = directoryOf("used");

        founding.meet(2, idOf("march"), true);

        assertThat(founding.olderNodes()).isZero();
    }

    @Test
    void aDamagedIdComesFromItsCopyOrTheMetadataAndNeverFromAPeer() throws Exception {
        directoryOf("march");

        damage("founding");
        assertThat(open(true).id()).isEqualTo(idOf("march"));

        damage("founding");
        damage("founding.copy");
        Founding damaged = open(true);
        assertThat(damaged.meet(2, idOf("july"), true)).isPresent();
        damaged.adoptOwn(idOf("march").orElseThrow());
        assertThat(open(true).id()).isEqualTo(idOf("march"));
    }

    private void damage(String file) throws IOException {
        byte[] bytes = Files.readAllBytes(directory.resolve(file));
        bytes[bytes.length / 2] ^= 1;
        Files.write(directory.resolve(file), bytes);
    }

    private Founding directoryOf(String kind) throws Exception {
        if (IDS.containsKey(kind)) {
            open(false).adopt(idOf(kind).orElseThrow());
        }
        return open(!kind.equals("new"));
    }

    private Founding open(boolean used) {
        return new Founding(1, new LocalDisk(), directory, () -> used, new Ticker() {
            @Override
            public long read() {
                return nowNanos;
            }
        });
    }

    private static Optional<FoundingId> idOf(String kind) {
        return Optional.ofNullable(IDS.get(kind));
    }

    private static FoundingId foundedAt(String time) {
        return FoundingId.of(List.of(FoundingId.newDirectoryId(Instant.parse(time))));
    }
}

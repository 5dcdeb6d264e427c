package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class LogAccessTest {
    private final LogAccess access = new LogAccess(Path.of("orders-0"));
    private final List<String> done = new ArrayList<>();

    @Test
    void afterAFailedWriteAllChangesFail() throws IOException {
        assertThatThrownBy(() -> access.write(this::fail)).hasMessage("the disk is full");

        assertAllChangesFail("failed before");
        assertThat(access.hasFailed()).isTrue();
    }

    @Test
    void afterFailedMaintenanceAllChangesFail() throws IOException {
        assertThatThrownBy(() -> access.maintain(this::fail)).hasMessage("the disk is full");

        assertAllChangesFail("failed before");
    }

    @Test
    void aFailureBeforeAWriteIsNotFinal() throws IOException {
        assertThatThrownBy(() -> access.withoutWrites(this::fail)).hasMessage("the disk is full");

        access.withoutWrites(() -> access.write(() -> done.add("written")));

        assertThat(done).containsExactly("written");
    }

    @Test
    void afterAFailedNestedWriteAllChangesFail() {
        assertThatThrownBy(() -> access.withoutWrites(() -> access.write(this::fail)));

        assertAllChangesFail("failed before");
    }

    @Test
    void writerAndMaintenanceRunAtTheSameTime() throws IOException {
        CompletableFuture<Void> maintained = new CompletableFuture<>();

        access.write(() -> {
            CompletableFuture.runAsync(() -> maintain("maintained")).thenAccept(maintained::complete);
            maintained.join();
        });

        assertThat(done).containsExactly("maintained");
    }

    @Test
    void aLogIsClosedOnceAndThenRefusesChanges() throws IOException {
        access.close(() -> done.add("closed"));
        access.close(() -> done.add("closed again"));

        assertThat(done).containsExactly("closed");
        assertAllChangesFail("orders-0 is closed");
    }

    @Test
    void aLogCanBeClosedAfterAFailure() throws IOException {
        assertThatThrownBy(() -> access.write(this::fail));

        access.close(() -> done.add("closed"));

        assertThat(done).containsExactly("closed");
    }

    private void assertAllChangesFail(String message) {
        List<LogAccess.Work> changes = List.of(
                () -> access.write(() -> done.add("written")),
                () -> access.withoutWrites(() -> done.add("inspected")),
                () -> access.maintain(() -> done.add("maintained")));
        List<String> before = List.copyOf(done);

        for (LogAccess.Work work : changes) {
            assertThatThrownBy(work::run).isInstanceOf(IOException.class).hasMessageContaining(message);
        }
        assertThat(done).isEqualTo(before);
    }

    private void fail() throws IOException {
        throw new IOException("the disk is full");
    }

    private void maintain(String what) {
        try {
            access.maintain(() -> done.add(what));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}

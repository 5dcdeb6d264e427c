package io.raftlog.tools.admin.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class ErrorReportTest {
    @Test
    void aRefusalShowsCodeReasonAndHint() {
        ErrorReport report = ErrorReport.of(new ExecutionException(unknownTopic()));

        assertThat(report.lines())
                .containsExactly(
                        "RL-1004 topic \"order\" does not exist",
                        "  did you mean orders? create it: raftlog topic create order");
        assertThat(report.exitCode()).isEqualTo(ExitCode.NOT_FOUND);
    }

    @Test
    void anUnknownOutcomeGetsAWarning() {
        ErrorReport report =
                ErrorReport.of(new OutcomeUnknownException(Refusal.of(ErrorCode.TIMED_OUT, "no response within 30 s")));

        assertThat(report.lines())
                .containsExactly(
                        "RL-5001 no response within 30 s",
                        "  it is unknown whether it happened: check before you repeat it");
        assertThat(report.exitCode()).isEqualTo(ExitCode.UNAVAILABLE);
    }

    @Test
    void aUsageFailureHasNoCode() {
        ErrorReport report = ErrorReport.of(CommandFailure.usage("-e and --to cannot be combined", "leave one out"));

        assertThat(report.lines()).containsExactly("raftlog: -e and --to cannot be combined", "  leave one out");
        assertThat(report.exitCode()).isEqualTo(ExitCode.USAGE);
    }

    @Test
    void theJsonReportIsAnObject() {
        assertThat(ErrorReport.of(unknownTopic()).json())
                .isEqualTo("{\"error\":{\"code\":\"RL-1004\",\"message\":\"topic \\\"order\\\" does not exist\","
                        + "\"advice\":[\"did you mean orders? create it: raftlog topic create order\"],"
                        + "\"exitCode\":3}}");
    }

    @Test
    void anUnexpectedErrorIsReportedAsInternal() {
        ErrorReport report = ErrorReport.of(new IllegalStateException("boom"));

        assertThat(report.code()).isEqualTo("RL-4001");
        assertThat(report.message()).contains("boom");
        assertThat(report.exitCode()).isEqualTo(ExitCode.FAILED);
    }

    @Test
    void aMissingFileIsNotFound() {
        ErrorReport report = ErrorReport.of(new NoSuchFileException("a/b"));

        assertThat(report.lines()).containsExactly("RL-5007 there is no file a/b");
        assertThat(report.exitCode()).isEqualTo(ExitCode.NOT_FOUND);
        assertThat(ErrorReport.of(new UncheckedIOException("cannot read b", new NoSuchFileException("a/b"))))
                .isEqualTo(report);
    }

    @Test
    void anIoErrorNamesTheFileAndTheReason() {
        assertThat(lines(new UncheckedIOException("cannot lock d", new AccessDeniedException("d"))))
                .containsExactly("raftlog: cannot lock d: permission denied");
        assertThat(lines(new UncheckedIOException(new AccessDeniedException("d"))))
                .containsExactly("raftlog: cannot access d: permission denied");
        assertThat(lines(new FileSystemException("d", null, "Read-only file system")))
                .containsExactly("raftlog: cannot access d: Read-only file system");
        assertThat(lines(new UncheckedIOException("cannot read .", new IOException("Is a directory"))))
                .containsExactly("raftlog: cannot read .: Is a directory");
        assertThat(ErrorReport.of(new IOException("Is a directory")).exitCode()).isEqualTo(ExitCode.FAILED);
    }

    private static List<String> lines(Exception failure) {
        return ErrorReport.of(failure).lines();
    }

    @Test
    void exitCodesFollowFromErrorCodes() {
        assertThat(ExitCode.of(ErrorCode.TOPIC_EXISTS)).isEqualTo(ExitCode.FAILED);
        assertThat(ExitCode.of(ErrorCode.UNKNOWN_PARTITION)).isEqualTo(ExitCode.NOT_FOUND);
        assertThat(ExitCode.of(ErrorCode.UNKNOWN_NODE)).isEqualTo(ExitCode.NOT_FOUND);
        assertThat(ExitCode.of(ErrorCode.UNREACHABLE)).isEqualTo(ExitCode.UNAVAILABLE);
        assertThat(ExitCode.of(ErrorCode.BUSY)).isEqualTo(ExitCode.UNAVAILABLE);
        assertThat(ExitCode.of(ErrorCode.CHECK_FAILED)).isEqualTo(ExitCode.CHECK_FAILED);
    }

    private static RefusedException unknownTopic() {
        return new RefusedException(new Refusal(
                ErrorCode.UNKNOWN_TOPIC,
                "topic \"order\" does not exist",
                "did you mean orders? create it: raftlog topic create order"));
    }
}

package io.raftlog.tools.admin.output;

import io.raftlog.common.Throwables;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts I/O exceptions to error reports that name the operation, the file and the cause. */
final class FileFailure {
    private FileFailure() {}

    /** The report for an I/O failure; empty for any other failure. */
    static Optional<ErrorReport> report(Throwable failure) {
        if (failure instanceof UncheckedIOException unchecked && unchecked.getCause() != null) {
            IOException cause = unchecked.getCause();
            boolean isBare = cause.toString().equals(unchecked.getMessage());
            return Optional.of(report(cause, isBare ? null : unchecked.getMessage()));
        }
        return failure instanceof IOException cause ? Optional.of(report(cause, null)) : Optional.empty();
    }

    /**
     * Creates the report for an I/O exception.
     *
     * @param operation the operation that failed, if known
     */
    private static ErrorReport report(IOException failure, @Nullable String operation) {
        if (failure instanceof NoSuchFileException missing) {
            return new ErrorReport(
                    ExitCode.NOT_FOUND,
                    ErrorCode.NOT_FOUND.label(),
                    "there is no file " + missing.getFile(),
                    List.of());
        }
        String message;
        if (failure instanceof FileSystemException known) {
            message = (operation == null ? "cannot access " + known.getFile() : operation) + ": " + reason(known);
        } else {
            String reason = Throwables.message(failure);
            message = operation == null ? reason : operation + ": " + reason;
        }
        return new ErrorReport(ExitCode.FAILED, "", message, List.of());
    }

    /** Returns a readable reason for the failure. If the exception has none, the reason is derived from its type. */
    private static String reason(FileSystemException failure) {
        if (failure.getReason() != null) {
            return failure.getReason();
        } else if (failure instanceof AccessDeniedException) {
            return "permission denied";
        } else if (failure instanceof FileAlreadyExistsException) {
            return "it exists already";
        } else if (failure instanceof NotDirectoryException) {
            return "it is not a folder";
        } else if (failure instanceof DirectoryNotEmptyException) {
            return "it is not empty";
        }
        return failure.getClass().getSimpleName();
    }
}

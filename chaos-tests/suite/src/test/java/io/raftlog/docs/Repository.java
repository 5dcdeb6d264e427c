package io.raftlog.docs;

import io.raftlog.tools.cli.Main;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Gives tests access to the files of the source repository. */
public final class Repository {
    /** The repository root, two levels above the module directory in which the tests run. */
    public static final Path ROOT = Path.of("..", "..").toAbsolutePath().normalize();

    private Repository() {}

    /** The text of a file, given by its path relative to the repository root. */
    public static String read(String file) throws IOException {
        return Files.readString(ROOT.resolve(file));
    }

    /** The concatenated text of several files. */
    static String readAll(List<String> files) throws IOException {
        StringBuilder text = new StringBuilder();
        for (String file : files) {
            text.append(read(file));
        }
        return text.toString();
    }

    /**
     * Returns the distribution if Maven has packaged it in this build. Returns empty under {@code mvn test}, where an
     * existing distribution may be outdated.
     */
    static Optional<Path> distribution() {
        boolean packaged = Main.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .getPath()
                .endsWith(".jar");
        return packaged ? Optional.of(ROOT.resolve("tools/target/dist")) : Optional.empty();
    }

    /**
     * The files whose path contains {@code within} and ends with {@code ending}. Build output is skipped, because it
     * changes while tests run.
     */
    static List<Path> files(String within, String ending) throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(ROOT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
                return folder.endsWith("target") ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (file.toString().contains(within) && file.toString().endsWith(ending)) {
                    files.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return files;
    }
}

package io.raftlog.raft.patch;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** The build step that unpacks Ratis' jars with {@link RatisChanges}. The arguments are the output directory, and then the jars. */
public final class PatchJars {
    private static final List<String> LEGAL_FILES = List.of("META-INF/LICENSE", "META-INF/NOTICE");

    /** Each jar has one, and the server logs the first that it finds. */
    private static final String VERSION_FILE = "ratis-version.properties";

    private PatchJars() {}

    public static void main(String[] arguments) throws IOException {
        Path output = Path.of(arguments[0]);
        var patcher = new Patcher(RatisChanges.ALL);
        for (String jar : List.of(arguments).subList(1, arguments.length)) {
            unpack(Path.of(jar), output, patcher);
        }
        if (!patcher.problems().isEmpty()) {
            throw new IllegalStateException(
                    "this version of Ratis does not fit RatisChanges:\n" + String.join("\n", patcher.problems()));
        }
    }

    private static void unpack(Path jar, Path output, Patcher patcher) throws IOException {
        try (var zip = new ZipFile(jar.toFile())) {
            for (ZipEntry entry :
                    zip.stream().filter(each -> !each.isDirectory()).toList()) {
                String name = entry.getName();
                byte[] bytes = zip.getInputStream(entry).readAllBytes();
                if (LEGAL_FILES.contains(name)) {
                    write(output.resolve(name + "-" + jar.getFileName() + ".txt"), bytes);
                } else if (name.endsWith(".class")) {
                    write(output.resolve(name), patcher.patch(bytes));
                } else if (name.equals(VERSION_FILE) && !Files.exists(output.resolve(name))) {
                    write(output.resolve(name), bytes);
                }
            }
        }
    }

    /** Leaves an equal file alone, because a newer one would make Maven compile all later modules again. */
    private static void write(Path file, byte[] bytes) throws IOException {
        if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), bytes)) {
            Files.createDirectories(file.getParent());
            Files.write(file, bytes);
        }
    }
}

package io.raftlog.tools.cli.mirror;

import io.raftlog.tools.cli.command.Stdio;
import io.raftlog.tools.mirror.Mirror;
import io.raftlog.tools.mirror.TailFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The option of the commands that cut records off. */
final class SaveTo {
    @Option(
            names = "--save-to",
            paramLabel = "FOLDER",
            description = "Where the records that are cut off are saved first. Default: raftlog-tails.")
    Path folder = Path.of("raftlog-tails");

    Path in(Stdio stdio) {
        return stdio.directory().resolve(folder);
    }

    /** Names the saved records in the folder that are not of these cuts, such as those that an interrupted run has already cut off. */
    Optional<String> otherFilesNote(Stdio stdio, List<TailFile.Cut> cuts) throws IOException {
        if (!Files.isDirectory(in(stdio))) {
            return Optional.empty();
        }
        Set<String> listed = cuts.stream().flatMap(cut -> cut.file().stream()).collect(Collectors.toSet());
        try (Stream<Path> files = Files.list(in(stdio))) {
            List<String> others = files.filter(
                            file -> file.toString().endsWith(".jsonl") && !listed.contains(file.toString()))
                    .map(file -> String.valueOf(file.getFileName()))
                    .sorted()
                    .toList();
            return others.isEmpty()
                    ? Optional.empty()
                    : Optional.of("earlier runs have saved more records in " + in(stdio) + ": " + Mirror.names(others));
        }
    }
}

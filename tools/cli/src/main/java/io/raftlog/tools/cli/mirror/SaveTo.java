package io.raftlog.tools.cli.mirror;

import io.raftlog.tools.cli.command.Stdio;
import java.nio.file.Path;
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
}

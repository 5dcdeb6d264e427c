package io.raftlog.tools.cli.local;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command that operates on a local cluster, which {@code --data} selects. */
public abstract class LocalSubcommand extends Subcommand {
    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "The cluster's directory. Default: $RAFTLOG_DATA, else .raftlog/local.")
    @Nullable
    Path data;

    final Path dataDirectory() {
        return data == null ? defaultDataDirectory() : stdio().directory().resolve(data);
    }

    /** The cluster's directory for messages: a relative path if it is inside the working directory. */
    final String shownDirectory() {
        return shown(dataDirectory());
    }

    final String shown(Path path) {
        Path absolute = path.normalize();
        return absolute.startsWith(stdio().directory())
                ? stdio().directory().relativize(absolute).toString()
                : absolute.toString();
    }

    final LocalCluster cluster() {
        return LocalCluster.open(dataDirectory())
                .orElseThrow(() -> CommandFailure.of(
                        ErrorCode.NOT_FOUND,
                        "there is no local cluster in " + shownDirectory(),
                        "create one:  "
                                + (data == null
                                        ? "raftlog local start"
                                        : ShellCommand.of("local start").with("--data", data))));
    }

    /** Prints that a node became ready. */
    final void announce(LocalCluster.NodeReady ready) {
        print(String.format(
                "  node %d  pid %d  %s  ready %s%s",
                ready.id(),
                ready.pid(),
                ready.address(),
                Units.duration(ready.after()),
                ready.leadsMetadata() ? "   leader of metadata" : ""));
    }
}

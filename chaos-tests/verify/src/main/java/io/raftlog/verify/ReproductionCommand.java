package io.raftlog.verify;

import io.raftlog.tools.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * How to repeat a run.
 *
 * <p>Immutable.
 *
 * @param command the command line, with the seed and all options that matter
 */
public record ReproductionCommand(String command) {
    List<String> lines(Map<String, String> skipped) {
        List<String> lines = new ArrayList<>();
        lines.add(command);
        lines.add("");
        lines.add("The seed determines the records, the faults, their targets and their durations, relative");
        lines.add("to the state of the cluster. It does not determine thread timing, so try a few times.");
        lines.add("");
        lines.add("To check the recorded history again:");
        lines.add("");
        lines.add("raftlog verify history history.jsonl --config config.json");
        lines.add("");
        lines.add("version  " + Version.current());
        lines.add("java     " + System.getProperty("java.vm.name") + " " + System.getProperty("java.vm.version"));
        lines.add("system   " + System.getProperty("os.name") + " " + System.getProperty("os.version") + ", "
                + Runtime.getRuntime().availableProcessors() + " processors");
        skipped.forEach((kind, reason) -> lines.add("skipped  " + kind + ": " + reason));
        return lines;
    }
}

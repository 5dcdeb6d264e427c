package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;

/**
 * A page of {@code docs/} that is generated from the code. With {@code -Draftlog.docs.write=true} it is written instead
 * of compared.
 *
 * @param file the page's path, relative to the repository root
 */
public record ReferencePage(String file) {
    /** Fails if the page is not exactly {@code text}. */
    public void mustBe(String text) throws IOException {
        if (Boolean.getBoolean("raftlog.docs.write")) {
            Files.writeString(Repository.ROOT.resolve(file), text);
        }
        assertThat(Repository.read(file))
                .as(file + ": to update it, run this test with -Draftlog.docs.write=true")
                .isEqualTo(text);
    }

    /** Formats a row of a Markdown table. A {@code |} in a cell is escaped, because it would end the cell. */
    public static String row(Object... cells) {
        StringBuilder row = new StringBuilder("|");
        for (Object cell : cells) {
            row.append(' ').append(cell.toString().replace("|", "\\|")).append(" |");
        }
        return row.append('\n').toString();
    }
}

package io.raftlog.model;

import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The rules for racks. A rack is a set of nodes that may fail together, such as those of one data centre. A node without
 * a rack has the empty name, so all such nodes count as one rack.
 */
public final class Racks {
    /** The valid names of racks. */
    public static final Pattern NAME = Pattern.compile("[a-zA-Z0-9._:/-]{1,64}");

    private Racks() {}

    /** Throws {@link IllegalArgumentException} unless the text is the name of a rack, or empty. */
    public static void requireValid(String rack) {
        if (!rack.isEmpty() && !NAME.matcher(rack).matches()) {
            throw new IllegalArgumentException("the name of the rack is invalid");
        }
    }

    /**
     * Returns the racks whose loss would leave a Raft group without a majority, in the order of their names.
     *
     * @param voters the rack of each voter of the group
     */
    public static List<String> indispensable(List<String> voters) {
        return voters.stream()
                .filter(rack -> 2 * Collections.frequency(voters, rack) >= voters.size())
                .distinct()
                .sorted()
                .toList();
    }

    /** Names a rack in a sentence. */
    public static String describe(String rack) {
        return rack.isEmpty() ? "the nodes without a rack" : "rack " + rack;
    }
}

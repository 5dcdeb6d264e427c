package io.raftlog.tools.admin.report;

import java.util.List;

/**
 * The checker's verdict on the records that were sent and read.
 *
 * <p>Immutable.
 *
 * @param passed whether every acknowledged record was read once, in order and unchanged, and no unexpected record was
 *     read
 * @param lost the number of records that were acknowledged but not read
 * @param duplicated the number of records that were read more than once
 * @param outOfOrder the number of records that were read after a later record of the same partition
 * @param altered the number of records that were corrupted, or never sent to their partition
 * @param examples the first few problems
 */
public record DemoVerdict(
        boolean passed, long lost, long duplicated, long outOfOrder, long altered, List<String> examples) {}

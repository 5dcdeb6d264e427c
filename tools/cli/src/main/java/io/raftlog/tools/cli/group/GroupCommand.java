package io.raftlog.tools.cli.group;

import picocli.CommandLine.Command;

@Command(
        name = "group",
        description = "Show consumer groups, reset their offsets, delete them.",
        subcommands = {
            GroupList.class,
            GroupDescribe.class,
            GroupLagCommand.class,
            GroupMembers.class,
            GroupHistory.class,
            GroupResetOffsets.class,
            GroupUndo.class,
            GroupDelete.class
        })
public final class GroupCommand {}

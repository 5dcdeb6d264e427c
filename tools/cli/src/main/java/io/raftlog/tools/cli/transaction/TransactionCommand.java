package io.raftlog.tools.cli.transaction;

import picocli.CommandLine.Command;

@Command(
        name = "transaction",
        description = "Show transactions that have not ended, and abort them.",
        subcommands = {TransactionList.class, TransactionDescribe.class, TransactionAbort.class})
public final class TransactionCommand {}

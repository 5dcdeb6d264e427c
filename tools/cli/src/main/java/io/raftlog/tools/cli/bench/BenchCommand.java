package io.raftlog.tools.cli.bench;

import picocli.CommandLine.Command;

@Command(
        name = "bench",
        description = "Measure the cluster. Every result comes with all its parameters.",
        subcommands = {BenchProduce.class, BenchConsume.class, BenchE2e.class, BenchTransactions.class})
public final class BenchCommand {}

package io.raftlog.tools.cli.bench;

import picocli.CommandLine.Command;

@Command(
        name = "bench",
        description = "Benchmark the cluster. Each result is printed with all its parameters.",
        subcommands = {BenchProduce.class, BenchConsume.class, BenchE2e.class})
public final class BenchCommand {}

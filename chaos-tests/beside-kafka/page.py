"""Turns the results of the run script into tables, charts and the page benchmarks.md."""

import csv
import math
from collections import Counter
from itertools import cycle
from statistics import median
from typing import Callable, NamedTuple
from xml.sax.saxutils import escape

from rows import KAFKAS, MAX_COMPILER_SHARE, MAX_FOREIGN_SHARE, MAX_GAIN, ROWS

CLIENTS = {"kafka": "Kafka's client", "sdk": "SDK"}
OURS = ("raftlog", "kafka")
COLORS = ["#0072b2", "#56b4e9", "#d55e00", "#e69f00", "#009e73", "#cc79a7", "#555555", "#999999"]

PAGE = """\
# Benchmarks

<!-- chaos-tests/beside-kafka/run writes this page. Change its text in page.py there. -->

raftlog {raftlog} beside Kafka {kafka}, measured on {dates}.
Three nodes and one client share a machine with {machine}.
So CPU time limits all systems, and the ratios say more about other machines than the rates do.

raftlog acknowledges a record after an fsync on a majority. *Kafka with fsync* has `log.flush.interval.messages=1`, which
matches that guarantee. *Kafka, page cache* has Kafka's default, which acknowledges records that are only in memory.

* **Everyday rows** have a client with its default settings, 48 partitions, keys, JSON events of about 120 bytes, and one
  consumer at the tail. They count what that consumer receives. A transaction has three records.
* **Queues** have the same events in one partition, and Kafka's share consumers with their defaults. A producer keeps a backlog
  of 50,000 records.
* **Tuned rows** have one producer and no consumer, records of 1 KiB without keys, and batches of 64 KiB. An MB has 1,000,000
  bytes of values.
* **A light writer** sends 100 records/s to a topic of its own. Each node then has *a cloud's disk*, which is limited to
  125 MB/s and 3,000 operations a second.

{rounds} In the charts, each row has its own scale.

## Where raftlog loses

{losses}

[Performance](performance.md) says what limits these figures. [Other measurements](#other-measurements) have this version's event loops, and
the creation of a topic, where raftlog loses too.

{tables}

## Where the nodes' time goes

The busiest thread pools, as shares of the nodes' CPU time. The [raw results](benchmarks/results.csv) have them for each row.
Linux shortens the names: `n@group` are the threads of single Raft groups, and `data-plane-kafk` are Kafka's request threads.

{threads}

## Departures from Kafka's defaults

| Setting | Why | CPU time |
|---|---|---|
| `min.insync.replicas=2` | `acks=all` then needs a majority, as in raftlog | no thread of an idle broker takes more with it |
| `log.flush.interval.messages=1` | only in *Kafka with fsync* | none while idle. Under load, the request handlers (`data-plane-kafk`) and the replica fetchers force the log |
| `process.roles=broker,controller` | both systems run in three processes | `kafka-raft-io` and `quorum-controll` take about 1 % of a busy node's time, and a tenth of an idle node's |

All other settings are addresses and directories.

## Method

* Topics have three replicas, and producers use `acks=all` and idempotence.
* raftlog's nodes have the options in `conf/server-jvm.options`, as if each had a third of the memory. Kafka's have the heap,
  collector and log level of its start scripts. Only raftlog has class archives (AppCDS), which shorten a start.
* Consumers have no group, except in a queue. The everyday consumer has `isolation.level=read_committed`, and the events are generated.
* Tuned producers have their defaults, except for the size of batches and requests. At a fixed rate they do not linger, and
  latency counts from the time at which a record was due.
* *Reading* reads the tuned records from the page cache, and copies each value. Kafka's consumer has `max.poll.records=5000` and
  `receive.buffer.bytes=-1` there, because its defaults are slower.
* One cluster runs at a time. The systems take turns, on new nodes in each round.
* A row is repeated in steps of {step} s until it is warm: a step gains less than {gain:.0%} on the best before it, and the JIT
  compilers use less than {compilers:.0%} of the CPU time. The next step is the result, if they stay below that share.
  Everyday and idle rows have longer steps. A step in which Kafka removes the files of an earlier topic does not count.
* An outage begins with `kill -9`. If all nodes are killed, they are started again at once. It ends when Kafka's admin client
  has the end offset of every partition. If some partitions are busy, it ends when their producer has written to each again.
  Both clients retry within 100 ms.

To measure again on a quiet machine, and to write this page:

    chaos-tests/beside-kafka/run measure results.csv
    chaos-tests/beside-kafka/run page results.csv

## Other measurements

That script does not repeat the following, so each names its build and its method. All ran on the same kind of machine, with two shared
cores. Compare figures only within one table, because the speed of the machine's host varies.

### The event loops

The tables above are of 0.10.0. This one compares 0.11.0-SNAPSHOT with it and with Kafka 4.4, on Java 25. The clusters ran side by side, and
took turns in steps of 2 to 4 s. Each figure is the median and range of three to seven steps. The JIT compilers took at most 6% of the CPU time,
except in the rows with †, where they took 10 to 26% on both sides. The client is Kafka's, unless a row names the SDK.

| | raftlog | raftlog 0.10.0 | Kafka, page cache |
|---|---|---|---|
| 32 synchronous producers, records/s | 1,470 (1,300 to 1,740) | 970 (780 to 1,130) | 1,730 (1,560 to 1,900) |
| the same, ms of the three nodes' CPU time for a record | 0.80 | 1.64 | 0.80 |
| 20 producers, median ms from send to poll | 11 (9.5 to 13) | 33 (24 to 56) | 13 (11 to 14) |
| one producer at full speed, thousands of records/s | 181 (159 to 191) | 169 (126 to 206) | 127 (89 to 157); 196 and 214 with a quieter host |
| tuned writing to 8 partitions, MB/s | 66 (45 to 75) | 65 (56 to 69) | 75 (57 to 95) |
| the same with the SDK † | 70 (43 to 102) | 56 (42 to 89) | |
| the same with mutual TLS † | 34 (25 to 45) | 25 (23 to 41) | |
| tuned writing to 512 partitions, MB/s | 35 (30 to 42) | 44 (32 to 47) | 53 (37 to 64) |
| the same with mutual TLS | 39 (26 to 46) | 39 (31 to 48) | |
| reading, MB/s | 590 (430 to 660) | 630 (470 to 650) | 740 (520 to 770) |
| the same with the SDK | 530 (420 to 600) | 470 (440 to 530) | |
| the same with mutual TLS † | 260 (180 to 310) | 250 (170 to 290) | |
| a light writer beside one of 40 MB/s, on the plain disk, median ms | 26 (15 to 48) | 26 (15 to 35) | |
| 1,000 records/s with TLS, if each fsync takes 2 ms longer, median ms † | 8.1 (8.0 to 8.2) | 8.5 (7.3 to 10) | |
| the same with 10 ms † | 30 (28 to 30) | 29 (28 to 29) | |

In a run of their own, 32 synchronous producers had 960 (650 to 1,460) records/s on raftlog, and 690 (620 to 740) on Kafka with fsync.

### Creating a topic

The time runs until all partitions are served. Each figure is of one or two runs, on 0.10.0 with Java 25.

| seconds | raftlog | Kafka |
|---|---|---|
| one partition | 0.3 to 0.4 | 0.1 to 0.2 |
| 512 partitions, on warm nodes | 26 | 3.3 |
| 1,000 partitions, on cold nodes | 78 | 14 |

### A node with 2,400 replicas

Three nodes had 2,400 partitions. More were not run, because such a node comes near the machine's limit of 20,000 open files. Each figure is of one
or two runs, on a build before 0.9.0, in which a replica had more threads than now.

| | |
|---|---|
| an idle node | 8 to 11% of a core |
| all partitions have a leader again after `kill -9` of one node | 17 to 19 s |
| the same after `kill -9` and a start of all nodes | 2 to 3 minutes |

### Cores for a load

This is the CPU time of all three nodes together, without TLS. It is computed from the [raw results](benchmarks/results.csv) of 0.10.0. The
machine's host was contended at times, so dedicated cores may need the lower figures.

| for each | cores |
|---|---|
| 1,000 writes a second that are batches of their own, with their reader | 1.3 to 3.0 |
| 100 transactions a second from 16 producers, with three records each | 0.9 |
| 100,000 small records a second in full batches, with their reader | 0.4 to 1.0 |
| 100 MB/s written in batches of 64 KiB, to 8 or 512 partitions | 1.3 or 2.2 |
| 100 MB/s read from the page cache, by Kafka's client or the SDK | 0.08 or 0.15 |
| 100,000 jobs a second written to a queue and acknowledged | 1.0 |
| 1,000 idle partitions | 0.2 |

### Memory of a node

In the [soak test](../how-to/testing.md#the-soak-test), with 26 partitions and 200 groups, about 40 MiB of a heap of 512 MiB were live. With 2,400
replicas, a node had 1.6 GB resident. Both builds were before 0.9.0.

### Bytes written to the disk

The build was before 0.9.0.

| batches | bytes that a node wrote for each byte that it stored |
|---|---|
| 64 KiB | 1.0 |
| 16 KiB | 2.0 |
| single records of 1 KB | 4.4 |

### A light writer beside a heavy one

The heavy writer sends 40 MB/s, and each node has a cloud's disk. The build was between 0.9.0 and 0.10.0, with Java 17 and only the C1 compiler.

| the heavy writer's Raft entries | the light writer's median latency, ms |
|---|---|
| have about 110 KiB, and go through the journal | 3 to 4 |
| the same, in the first 512 MiB after a node's start | 33 to 50 |
| are fsynced in their segments, as those above 128 KiB are | 21 to 23 |
| are those of the benchmark's heavy writer, with Kafka's client | 3.5 to 10; on Kafka with its page cache 1.7 |

### A replay from the bucket

One partition had 1.5 GB in SeaweedFS, and a proxy added 50 ms to each request, without TLS. Both shared the cores with three nodes and the
clients. The nodes had 384 MiB of heap, unless a row says otherwise. Each figure is of one or two runs, on a build between 0.9.0 and 0.10.0,
with Java 17 and only the C1 compiler.

| | |
|---|---|
| one consumer of the SDK replays | 235 to 255 MB/s |
| the same with 2 GiB of heap | 265 to 315 MB/s |
| the same consumer reads local records | 360 to 480 MB/s |
| the p99 of 200 writes a second: alone; beside the replay | 3.9 ms; 16 to 18 ms |
| the same with `remote.log.manager.fetch.max.bytes.per.second` at 50 MB/s | 4.8 ms; 11 ms |
| a wiped node is healthy again, with 0.15 GB of history; with 1.5 GB | 10 s; 8 s |

### Mirrors

Three Kafka brokers, three local nodes and the tool shared the cores. `raftlog mirror` had 256 MiB of heap, and MirrorMaker 2 had 2 GiB. Each time
is of one run and includes the start, on a build shortly before 0.9.0, with Java 17.

| copying | `raftlog mirror` | MirrorMaker 2 |
|---|---|---|
| 4.4 million JSON records of 120 bytes in 12 partitions, 629 MB | 12 s; 19 s on cold nodes | 97 s with its defaults |
| the same with lz4 | 7 s | 35 s with four tasks and large batches |
| 1.5 million records in 1,000 partitions, produced with the default `linger.ms` | 155 s on cold nodes | 205 s with four tasks, on warm nodes |

| the mirror's lag, until a consumer on the target has the record | p99 |
|---|---|
| 12 partitions, 10,000 records/s | 367 ms |
| 1,000 partitions, 500 records/s | 1.4 s |
| 1,000 partitions, 2,000 records/s | 9 s |

The mirror of a standby takes [moments](../design/mirror.md#the-moment-of-a-standby), which delay the source's commits. Eight transactional producers
committed offsets, and both clusters and the mirror shared the cores. The figures are of one run, on a build between 0.9.0 and 0.10.0.

| a commit on the source | p50 | p99 | longest |
|---|---|---|---|
| with the mirror | 11 ms | 27 ms | 0.4 s, in the first minute |
| while the mirror is suspended | 7 ms | 17 ms | – |

### Compaction

One partition on one node with 1 GiB of heap had each key twice, in records of 36 bytes. The time runs from enabling compaction until the log has
half its size, with `min.cleanable.dirty.ratio=0.01`. Each figure is of one run, on a build between 0.9.0 and 0.10.0, with Java 17.

| | time | CPU time | read | written |
|---|---|---|---|---|
| 5 million keys, 0.36 GB | 28 s | 9 s | 2.2 GB | 0.7 GB |
| 20 million keys, 1.4 GB | 54 s | 26 s | 5.8 GB | 1.5 GB |
| 20 million keys on Kafka 4.3.2 | 111 s | 117 s | 7.0 GB | 4.7 GB |

### Jobs that a rolling restart repeats

Twelve of Kafka's share consumers ran jobs of 8 s from 12 partitions. Three rolling restarts repeated 13, 17 and 13 jobs on raftlog, and 24, 24 and
11 on Kafka. The build was between 0.9.0 and 0.10.0.

### What a start reads

With 2 GB in 63 segments and a cold page cache, a node read 1.2 MB from its disk until it was ready. The build was between 0.9.0 and 0.10.0.
Terabytes were not measured.

### The cost of a metadata command

A command pays only for what it changes. `CommandCostTest` checks that, and prints these times, without running nodes. They are from a build
before 0.9.0, with Java 17.

| 100 nodes, 100,000 partitions of 3 replicas | ms of CPU time |
|---|---|
| remove a node, finish a copy, configure or delete a topic of 100 partitions, create one of 10 | under 0.2 |
| create 1,000 partitions | 4 |
| queue 500 moves | 6 |
| replace a disk with 3,000 replicas | 10 |
| create 10,000 partitions, the most in one command | 20 |
| outside the apply thread: plan the repair of a node; plan the share of a new one | 250; 3,000 |
"""


class Section(NamedTuple):
    """One chart and its table. The rows of a section without a rate also get a table of CPU time."""

    title: str
    field: str
    unit: str
    has_row: Callable

    @property
    def chart(self):
        return f"benchmarks/{self.title.lower().replace(' ', '-')}.svg"

    def advantage(self, ours, theirs):
        """How many times better our median is; below 1 if it is worse."""
        better, worse = (ours, theirs) if self.field in ("mb_s", "records_s") else (theirs, ours)
        divisor = median(values(worse, self.field))
        return median(values(better, self.field)) / divisor if divisor else math.inf


def saturated(command):
    return lambda row: row.command == command and not row.is_paced


def paced(command):
    return lambda row: row.command == command and row.is_paced


SECTIONS = [
    Section("Everyday throughput", "records_s", "records received a second, more is better", saturated("everyday")),
    Section("Everyday median latency", "p50_ms", "ms from send to poll, less is better", paced("everyday")),
    Section("Everyday p99 latency", "p99_ms", "ms from send to poll, less is better", paced("everyday")),
    Section("Queues", "records_s", "records received a second, more is better", saturated("queue")),
    Section("Tuned writing", "mb_s", "MB/s, more is better", saturated("produce")),
    Section("Tuned median latency", "p50_ms", "ms until the acknowledgement, less is better", paced("produce")),
    Section("Tuned p99 latency", "p99_ms", "ms until the acknowledgement, less is better", paced("produce")),
    Section("Median of a light writer", "p50_ms", "ms until the acknowledgement, less is better", paced("light")),
    Section("p99 of a light writer", "p99_ms", "ms until the acknowledgement, less is better", paced("light")),
    Section("Reading", "mb_s", "MB/s, more is better", lambda row: row.command == "consume"),
    Section("Idle CPU", "core_percent", "% of a core for each node, less is better", lambda row: row.command == "idle"),
    Section("Outages", "seconds", "seconds until the partitions respond, less is better",
            lambda row: row.command in ("failover", "restart")),
]


# The panels of the README's chart: a title, a unit, a row and a field.
SUMMARY = [
    ("Rate of one producer", "records/s, more is better", "flat-out", "records_s"),
    ("Latency, 20 producers", "median ms from send to poll", "fleet", "p50_ms"),
    ("Outage, one node killed", "s, less is better; 1,000 partitions", "failover", "seconds"),
    ("Outage, all nodes killed", "s, less is better; 1,000 partitions", "restart", "seconds"),
]

# The chart has a background of its own, because the theme of the page around it may differ from the system's.
SUMMARY_STYLE = """<style>
.card { fill: #ffffff; stroke: #d1d9e0 } text { fill: #1f2328 } .note { fill: #59636e; font-size: 11px }
.ours { fill: #0072b2 } .theirs { fill: #a5adb7 }
@media (prefers-color-scheme: dark) {
.card { fill: #0d1117; stroke: #3d444d } text { fill: #f0f6fc } .note { fill: #9198a1 }
.ours { fill: #56b4e9 } .theirs { fill: #656c76 }
}
</style>"""


def read(file):
    with open(file) as lines:
        return list(csv.DictReader(lines))


def values(rounds, field):
    return [float(each[field]) for each in rounds]


def series(results):
    """Returns each pair of a system and a client: the builds of raftlog first."""
    pairs = {(each["system"], each["client"]) for each in results}
    return sorted(pairs, key=lambda pair: (pair[0] in KAFKAS, pair[0] != "raftlog", pair))


def series_of(table):
    return series([rounds[0] for row in table.values() for rounds in row.values()])


def label(pair):
    return KAFKAS.get(pair[0]) or f"{pair[0]}, {CLIENTS[pair[1]]}"


def cells(results, section):
    """Returns the rounds of each series, by the title of each row that was measured."""
    table = {}
    for name, row in ROWS.items():
        for each in results:
            if each["row"] == name and section.has_row(row):
                table.setdefault(row.title, {}).setdefault((each["system"], each["client"]), []).append(each)
    return table


def number(value):
    return "–" if math.isnan(value) else f"{value:,.0f}" if value >= 10 else f"{value:.1f}"


def is_cold(result):
    return result["warm"] == "0"


def is_disturbed(result):
    return float(result["foreign_share"] or 0) > MAX_FOREIGN_SHARE


def marks(rounds):
    return " †" * any(map(is_cold, rounds)) + " ‡" * any(map(is_disturbed, rounds))


def spread(rounds, field):
    figures = values(rounds, field)
    return (number(median(figures))
            + f" ({number(min(figures))} to {number(max(figures))})" * (len(figures) > 1)
            + marks(rounds))


def cpu(rounds):
    return " + ".join(number(median(values(rounds, field))) for field in ("nodes_s_gb", "client_s_gb"))


def markdown(corner, table, text):
    pairs = series_of(table)
    lines = [[corner, *map(label, pairs)]]
    lines += [[title, *(text(row[pair]) if pair in row else "–" for pair in pairs)] for title, row in table.items()]
    head, *body = (f"| {' | '.join(line)} |" for line in lines)
    return "\n".join([head, "|---" * len(lines[0]) + "|", *body])


def tables(results, charts):
    parts = []
    for section in SECTIONS:
        if table := cells(results, section):
            parts.append(f"## {section.title}")
            parts += [f"![{section.title}: the table below as a chart]({section.chart})"] * charts
            parts.append(markdown(section.unit, table, lambda rounds: spread(rounds, section.field)))
            if section.field == "mb_s":
                parts.append(markdown("CPU seconds a GB, nodes + client", table, cpu))
    if any(map(is_cold, results)):
        parts.append("† The warm-up of a round reached its time limit, so the figure may understate that system. "
                     "The raw results have the JIT compilers' share.")
    if any(map(is_disturbed, results)):
        parts.append(f"‡ In a round, more than {MAX_FOREIGN_SHARE:.0%} of the machine went to neither the nodes nor the client. "
                     "That includes the kernel's writeback threads, and time that the machine's host took.")
    return "\n\n".join(parts)


def threads(results):
    """Lists the busiest thread pools in the last round of a saturated and of an idle cluster."""
    table = {title: {(each["system"], each["client"]): [each] for each in results if each["row"] == row}
             for row, title in (("flat-out", ROWS["flat-out"].title), ("idle", "idle"))}
    return markdown("", table, lambda rounds: ", ".join(rounds[0]["threads"].split("; ")[:5]))


def describe_rounds(results):
    counts = sorted(set(Counter((each["row"], each["system"], each["client"]) for each in results).values()))
    if counts[0] == 1:
        more = "" if counts == [1] else ", unless it is the median of several and is followed by their range"
        return f"Each figure is from **one round**{more}. On a shared machine, rounds often differ by a third."
    return f"A figure is the median of {' or '.join(map(str, counts))} rounds, followed by their range."


def losses(results):
    """Lists where raftlog is behind a Kafka with the same client, and where the SDK is behind Kafka's client."""
    duels = [(OURS, (kafka, "kafka")) for kafka in KAFKAS] + [(("raftlog", "sdk"), OURS)]
    lines = []
    for section in SECTIONS:
        for title, row in cells(results, section).items():
            for ours, theirs in duels:
                if ours in row and theirs in row and (advantage := round(section.advantage(row[ours], row[theirs]), 2)) < 1:
                    a, b = values(row[ours], section.field), values(row[theirs], section.field)
                    overlap = " (the ranges overlap)" * (min(a) <= max(b) and min(b) <= max(a))
                    lines.append(f"| {section.title}: {title} | {label(ours)} | {label(theirs)} | {advantage:.2f}{overlap} |")
    head = ["| row | behind | ahead | speed of the first, if the second has 1 |", "|---|---|---|---|"]
    return "\n".join(head + lines) if lines else "In none of these rows."


def chart(section, table, all_pairs):
    """Draws a bar for each median, and a line for its range. Each row has its own scale."""
    left, width, bar = 220, 480, 14
    pairs = series_of(table)
    colors = dict(zip(all_pairs, cycle(COLORS)))
    shapes = [f'<text x="10" y="20" font-weight="bold">{section.title}: {section.unit}</text>']
    y = 34
    for index, pair in enumerate(pairs):
        x, y = left + index % 2 * width // 2, 34 + index // 2 * 18
        shapes.append(f'<rect x="{x}" y="{y}" width="12" height="12" fill="{colors[pair]}"/>')
        shapes.append(f'<text x="{x + 18}" y="{y + 11}">{escape(label(pair))}</text>')
    y += 2 * bar
    for title, row in table.items():
        shapes.append(f'<text x="{left - 10}" y="{y + bar * len(pairs) // 2 + 4}" text-anchor="end">{title}</text>')
        scale = width / (max(max(values(rounds, section.field)) for rounds in row.values()) or 1)
        for pair in pairs:
            if figures := values(row.get(pair, []), section.field):
                low, middle, high = (scale * pick(figures) for pick in (min, median, max))
                shapes += [
                    f'<rect x="{left}" y="{y}" width="{middle:.0f}" height="{bar - 2}" fill="{colors[pair]}"/>',
                    f'<path d="M{left + low:.0f} {y + bar // 2 - 1}H{left + high:.0f}" stroke="black"/>',
                    f'<text x="{left + high + 6:.0f}" y="{y + bar - 4}">{number(median(figures))}</text>']
            y += bar
        y += bar
    size = f'width="{left + width + 60}" height="{y}"'
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" {size} font-family="sans-serif" font-size="12">',
                      f'<rect {size} fill="white"/>', *shapes, "</svg>\n"])


def summary(results):
    """Draws the README's chart: the medians of a few rows, with Kafka's client on every system."""
    systems = {"raftlog": "raftlog, with fsync", **KAFKAS}
    left, panel, longest, top, line = 156, 200, 130, 56, 24
    width, height = left + panel * len(SUMMARY) + 4, top + line * len(systems) + 46
    shapes = [f'<rect class="card" x="0.5" y="0.5" width="{width - 1}" height="{height - 1}" rx="6"/>']
    shapes += [f'<text x="16" y="{top + line * index + 13}">{name}</text>' for index, name in enumerate(systems.values())]
    for column, (title, unit, row, field) in enumerate(SUMMARY):
        x = left + panel * column
        shapes += [f'<text x="{x}" y="26" font-weight="bold">{title}</text>', f'<text class="note" x="{x}" y="43">{unit}</text>']
        medians = [median(values(rounds_of(results, row, system), field)) for system in systems]
        for index, (system, figure) in enumerate(zip(systems, medians)):
            y, length = top + line * index, max(1, round(longest * figure / max(medians)))
            shapes += [f'<rect class="{"theirs" if index else "ours"}" x="{x}" y="{y}" width="{length}" height="17" rx="2"/>',
                       f'<text x="{x + length + 6}" y="{y + 13}">{number(figure)}{marks(rounds_of(results, row, system))}</text>']
    kafka = next(each for each in results if each["system"] in KAFKAS)
    shapes.append(f'<text class="note" x="16" y="{height - 29}">Kafka {kafka["version"]}, and its Java producer with default settings. '
                  f'Three nodes and the client share one machine with {escape(kafka["machine"])}.</text>')
    shapes.append(f'<text class="note" x="16" y="{height - 13}">Medians of rounds that vary widely. † A round was not warm. '
                  '‡ A round was disturbed. Either may understate that system.</text>')
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
                      'font-family="Helvetica, Arial, sans-serif" font-size="13">', SUMMARY_STYLE, *shapes, "</svg>\n"])


def rounds_of(results, row, system):
    return [each for each in results if (each["row"], each["system"], each["client"]) == (row, system, "kafka")]


def write(file, directory):
    """Writes the page, and beside it a directory with the charts and a copy of the results."""
    results = read(file)

    def distinct(field, systems=None):
        return " and ".join(sorted({each[field] for each in results if not systems or each["system"] in systems}))

    (directory / "benchmarks").mkdir(parents=True, exist_ok=True)
    (directory / "benchmarks" / "results.csv").write_text(file.read_text())
    for section in SECTIONS:
        if table := cells(results, section):
            (directory / section.chart).write_text(chart(section, table, series(results)))
    if all(rounds_of(results, row, system) for _, _, row, _ in SUMMARY for system in ("raftlog", *KAFKAS)):
        (directory / "benchmarks" / "summary.svg").write_text(summary(results))
    (directory / "benchmarks.md").write_text(PAGE.format(
        raftlog=distinct("version", ["raftlog"]), kafka=distinct("version", KAFKAS), dates=distinct("date"),
        machine=distinct("machine"), step=distinct("step_s"), gain=MAX_GAIN, compilers=MAX_COMPILER_SHARE,
        rounds=describe_rounds(results), threads=threads(results), losses=losses(results), tables=tables(results, charts=True)))

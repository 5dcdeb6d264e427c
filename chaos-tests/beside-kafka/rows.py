"""What is measured, and when a measurement counts."""

from typing import NamedTuple

KAFKAS = {"fsync": "Kafka with fsync", "pagecache": "Kafka, page cache"}

# A row is warm once a step gains less than this, and the JIT compilers use less than this share of its CPU time.
MAX_GAIN = 0.03
MAX_COMPILER_SHARE = 0.08

# A result is marked as disturbed if other work took more than this share of the machine.
MAX_FOREIGN_SHARE = 0.15


class Row(NamedTuple):
    """One workload with at most one producer. It chooses the partitions, and without a rate it writes as fast as it can."""

    title: str
    command: str = "produce"
    partitions: int = 8
    rate: int = 0
    tls: bool = False

    @property
    def arguments(self):
        return [self.rate]

    @property
    def is_paced(self):
        return self.rate > 0


class EverydayRow(NamedTuple):
    """A workload of Kafka's client with its defaults, keys, and a consumer at the tail. Load.java has the modes."""

    title: str
    mode: str
    producers: int = 1
    codec: str = "none"

    command = "everyday"
    partitions = 48
    tls = False

    @property
    def arguments(self):
        return [self.mode, self.producers, self.codec]

    @property
    def is_paced(self):
        return self.mode == "PACED"


class QueueRow(NamedTuple):
    """Kafka's share consumers with their defaults on one partition, and a producer that keeps a backlog."""

    title: str
    workers: int

    command = "queue"
    partitions = 1
    tls = False
    is_paced = False

    @property
    def arguments(self):
        return [self.workers]


ROWS = {
    "flat-out": EverydayRow("one producer at full speed", "ASYNCHRONOUS"),
    "lz4": EverydayRow("one producer at full speed, lz4", "ASYNCHRONOUS", codec="lz4"),
    "synchronous": EverydayRow("32 synchronous producers", "SYNCHRONOUS", 32),
    "fleet": EverydayRow("20 producers, 50 records/s each", "PACED", 20),
    "transactions-16": EverydayRow("16 transactional producers", "TRANSACTIONAL", 16),
    "transactions-1": EverydayRow("one transactional producer", "TRANSACTIONAL"),
    "queue-1": QueueRow("one worker", 1),
    "queue-64": QueueRow("64 workers", 64),
    "8-partitions": Row("8 partitions"),
    "512-partitions": Row("512 partitions", partitions=512),
    "1000-a-second": Row("1,000 records/s, one partition", partitions=1, rate=1_000),
    "read": Row("8 partitions", "consume"),
    "idle": Row("1,000 partitions", "idle", partitions=1_000),
    "failover": Row("1,000 partitions, one node killed", "failover", partitions=1_000),
    "restart": Row("1,000 partitions, all killed", "restart", partitions=1_000),
    "idle-2400": Row("2,400 partitions", "idle", partitions=2_400),
    "failover-2400": Row("2,400 partitions, one node killed", "failover", partitions=2_400),
    "restart-2400": Row("2,400 partitions, all killed", "restart", partitions=2_400),
    "tls": Row("mutual TLS", tls=True),
    "read-tls": Row("mutual TLS", "consume", tls=True),
}

# TLS needs clusters of its own, and so another warm-up. Thousands of partitions take many minutes.
DEFAULT_ROWS = [name for name, row in ROWS.items() if not row.tls and row.partitions <= 1_000]

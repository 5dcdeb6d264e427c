"""What is measured, and when a measurement counts."""

from typing import NamedTuple

KAFKAS = {"fsync": "Kafka with fsync", "pagecache": "Kafka, page cache"}

# A row is warm once a step gains less than this, and the JIT compilers use less than this share of its CPU time.
MAX_GAIN = 0.03
MAX_COMPILER_SHARE = 0.08

# A result is marked as disturbed if other work took more than this share of the machine.
MAX_FOREIGN_SHARE = 0.15


class Row(NamedTuple):
    """One workload. Without keys the producer chooses the partitions, and without a rate it writes as fast as it can."""

    title: str
    command: str = "produce"
    partitions: int = 8
    size: int = 1024
    batch: int = 64 << 10
    keys: int = 0
    rate: int = 0
    tls: bool = False

    @property
    def has_load(self):
        return self.command in ("produce", "consume")


ROWS = {
    "8-partitions": Row("8 partitions"),
    "large-batches": Row("batches of 1 MiB", batch=1 << 20),
    "small-records": Row("records of 100 B", size=100),
    "64-partitions": Row("64 partitions", partitions=64),
    "512-partitions": Row("512 partitions", partitions=512),
    "keys": Row("64 partitions, random keys", partitions=64, keys=1_000_000),
    "1000-a-second": Row("1,000 records/s, one partition", partitions=1, rate=1_000),
    "10000-a-second": Row("10,000 records/s", rate=10_000),
    "read": Row("8 partitions", "consume"),
    "read-small-records": Row("records of 100 B", "consume", size=100),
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

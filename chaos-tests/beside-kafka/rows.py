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
    busy: int = 0  # If not 0, an outage ends when this many partitions, which a producer uses, take records again.

    cloud_disk = False

    @property
    def has_sdk(self):
        return self.command in ("produce", "consume")

    @property
    def arguments(self):
        return [self.rate]

    @property
    def is_paced(self):
        return self.rate > 0


class EverydayRow(NamedTuple):
    """A workload of a client with its defaults, keys, and a consumer at the tail. Load.java has the modes."""

    title: str
    mode: str
    producers: int = 1
    codec: str = "none"
    partitions: int = 48
    cloud_disk: bool = False

    command = "everyday"
    tls = False

    @property
    def has_sdk(self):
        return self.mode != "TRANSACTIONAL"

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
    tls = cloud_disk = has_sdk = is_paced = False

    @property
    def arguments(self):
        return [self.workers]


class LightRow(NamedTuple):
    """A producer of 100 records/s on a topic of its own, while another one writes at a fixed rate, or a node copies its replicas."""

    title: str
    mb_s: int = 0
    refill: bool = False

    command = "light"
    partitions = 12
    cloud_disk = is_paced = True
    tls = has_sdk = False

    @property
    def arguments(self):
        return [self.mb_s]


ROWS = {
    "flat-out": EverydayRow("one producer at full speed", "ASYNCHRONOUS"),
    "lz4": EverydayRow("one producer at full speed, lz4", "ASYNCHRONOUS", codec="lz4"),
    "synchronous": EverydayRow("32 synchronous producers", "SYNCHRONOUS", 32),
    "fleet": EverydayRow("20 producers, 50 records/s each", "PACED", 20),
    "fleet-cloud": EverydayRow("the same on a cloud's disk", "PACED", 20, cloud_disk=True),
    "sparse": EverydayRow("2 such producers, 1,000 partitions", "PACED", 2, partitions=1_000),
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
    "failover-busy": Row("10 busy among 1,000, one node killed", "failover", partitions=1_000, busy=10),
    "restart-busy": Row("10 busy among 1,000, all killed", "restart", partitions=1_000, busy=10),
    "failover-10": Row("10 busy partitions, one node killed", "failover", partitions=10, busy=10),
    "restart-10": Row("10 busy partitions, all killed", "restart", partitions=10, busy=10),
    "idle-2400": Row("2,400 partitions", "idle", partitions=2_400),
    "failover-2400": Row("2,400 partitions, one node killed", "failover", partitions=2_400),
    "restart-2400": Row("2,400 partitions, all killed", "restart", partitions=2_400),
    "tls": Row("mutual TLS", tls=True),
    "read-tls": Row("mutual TLS", "consume", tls=True),
    "light": LightRow("alone"),
    "light-beside-writer": LightRow("beside a writer of 40 MB/s", mb_s=40),
    "light-beside-refill": LightRow("beside the refill of a node", refill=True),
}

# Limiting a disk needs root. Thousands of partitions take many minutes.
DEFAULT_ROWS = [name for name, row in ROWS.items() if not row.cloud_disk and row.partitions <= 1_000]

"""Follows a topic from its beginning, and prints "record OFFSET VALUE" for each record: read.py SERVERS TOPIC"""

import sys

from kafka import KafkaConsumer

for record in KafkaConsumer(sys.argv[2], bootstrap_servers=sys.argv[1].split(","), auto_offset_reset="earliest"):
    print("record", record.offset, record.value.decode(), flush=True)

# pip install kafka-python (Debian: python3-kafka), then: python3 pages.py [ADDRESSES]
import json
import sys
from kafka import KafkaConsumer, KafkaProducer

servers = (sys.argv[1] if len(sys.argv) > 1 else "127.0.0.1:9092,127.0.0.1:9093").split(",")

producer = KafkaProducer(bootstrap_servers=servers)
written = producer.send("pages", key=b"ann", value=json.dumps({"page": "/home"}).encode()).get(timeout=30)
print(f"written to {written.topic}/{written.partition}@{written.offset}")

consumer = KafkaConsumer("pages", bootstrap_servers=servers, group_id="python", auto_offset_reset="earliest")
for record in consumer:
    print(f"{record.key.decode()} saw {json.loads(record.value)['page']}")
    break
consumer.close()

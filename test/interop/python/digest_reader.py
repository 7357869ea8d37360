"""Reads partition 0 of some topics from the start, and prints the offset, the key and the SHA-256 of each record.

Arguments: librdkafka|aiokafka BOOTSTRAP TOPIC,TOPIC... FETCH_WAIT_MS RECEIVE_BUFFER_BYTES
"""

import asyncio
import hashlib
import logging
import sys

FETCH_BYTES = 4_000_000
TIMEOUT_MS = 290_000


def show(topic: str, offset: int, key: bytes, value: bytes) -> None:
    sys.stdout.write(f"record\t{topic}\t{offset}\t{key.decode()}\t{hashlib.sha256(value).hexdigest()}\n")
    sys.stdout.flush()


def read_with_librdkafka(bootstrap: str, topics: list[str], wait_ms: int, buffer_bytes: int) -> None:
    from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, TopicPartition

    # If the reader stalls, its log shows whether it waits for a response or has stopped asking.
    logging.basicConfig(stream=sys.stdout, level=logging.DEBUG, format="%(created).3f %(message)s")
    consumer = Consumer(
        {
            "debug": "broker,topic,protocol",
            "logger": logging.getLogger("librdkafka"),
            "bootstrap.servers": bootstrap,
            "group.id": "unused",
            "enable.auto.commit": False,
            "auto.offset.reset": "earliest",
            "check.crcs": True,
            "max.partition.fetch.bytes": FETCH_BYTES,
            "socket.timeout.ms": TIMEOUT_MS,
            "fetch.wait.max.ms": wait_ms,
            # When librdkafka removes a dead broker, that broker's thread can clear the new leader of a partition.
            # An offset reset then waits for the next refresh, which by default comes after five minutes.
            "topic.metadata.refresh.interval.ms": 10 * wait_ms,
            "socket.receive.buffer.bytes": buffer_bytes,
        }
    )
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING) for topic in topics])
    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        error = message.error()
        if error is None:
            show(message.topic(), message.offset(), message.key(), message.value())
        elif error.code() in (KafkaError._BAD_MSG, KafkaError.INVALID_MSG):
            sys.exit(f"damaged records: {error}")


async def read_with_aiokafka(bootstrap: str, topics: list[str], wait_ms: int) -> None:
    from aiokafka import AIOKafkaConsumer, TopicPartition

    consumer = AIOKafkaConsumer(
        bootstrap_servers=bootstrap,
        auto_offset_reset="earliest",
        check_crcs=True,
        max_partition_fetch_bytes=FETCH_BYTES,
        request_timeout_ms=TIMEOUT_MS,
        fetch_max_wait_ms=wait_ms,
    )
    await consumer.start()
    consumer.assign([TopicPartition(topic, 0) for topic in topics])
    async for record in consumer:
        show(record.topic, record.offset, record.key, record.value)


library, bootstrap, names, wait_ms, buffer_bytes = sys.argv[1:]
if library == "librdkafka":
    read_with_librdkafka(bootstrap, names.split(","), int(wait_ms), int(buffer_bytes))
else:
    asyncio.run(read_with_aiokafka(bootstrap, names.split(","), int(wait_ms)))

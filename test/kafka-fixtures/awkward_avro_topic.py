"""Writes the topic with Avro keys and logical types, and prints its schemas and its decoded records as JSON.

Arguments: BOOTSTRAP FIRST_TIMESTAMP
"""
import json
import sys
from datetime import date, datetime, timezone
from decimal import Decimal

from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import SerializationContext


def record(name, **fields):
    return json.dumps({"type": "record", "name": name, "fields": [{"name": n, "type": t} for n, t in fields.items()]})


SCHEMAS = {
    "key": record("OrderKey", id="long", shop="string"),
    "value": record(
        "Order",
        day={"type": "int", "logicalType": "date"},
        at={"type": "long", "logicalType": "timestamp-millis"},
        amount={"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 9},
        weight="float",
        paid="boolean",
        serial="long",
        state={"type": "enum", "name": "State", "symbols": ["OPEN", "DONE"]},
        city=["null", "string"],
    ),
}
IDS = [17, 18, 170, 17, 9007199254740993, 9007199254740992, 19, 17]
AMOUNTS = ["99999999.999999999", "100000000", "7.25", "200", "1200", "-0.000000001", "12345678901234567890.123456789", "0.1"]
CITIES = ["ΚΩΣΤΑΣ", "İSTANBUL", None, "Praha"]

bootstrap, first_ms = sys.argv[1], int(sys.argv[2])
registry = SchemaRegistryClient.new_client({"url": "mock://"})
naming = {"subject.name.strategy.type": "TOPIC"}
contexts = {part: SerializationContext("avro", part) for part in SCHEMAS}
serializers = {part: AvroSerializer(registry, schema, conf=naming) for part, schema in SCHEMAS.items()}
deserialize = AvroDeserializer(registry, conf=naming)
producer = Producer({"bootstrap.servers": bootstrap})
decoded = {}
schemas = {}
for n, (order_id, amount) in enumerate(zip(IDS, AMOUNTS)):
    parts = {
        "key": {"id": order_id, "shop": "main"},
        "value": {
            "day": date(2026, 1, 29 + n % 3),
            "at": datetime(2026, 1, 31, 10 + n, tzinfo=timezone.utc),
            "amount": Decimal(amount),
            "weight": [0.1, 0.5, 2.3][n % 3],
            "paid": n % 2 == 0,
            "serial": 9007199254740990 + n,
            "state": "DONE" if n % 3 == 0 else "OPEN",
            "city": CITIES[n % 4],
        },
    }
    encoded = {part: serializers[part](content, contexts[part]) for part, content in parts.items()}
    for part, data in encoded.items():
        schemas[part] = {"subject": f"avro-{part}", "id": int.from_bytes(data[1:5], "big"), "schema": SCHEMAS[part]}
        plain = deserialize(data, contexts[part])
        as_text = lambda field: format(field, "f") if isinstance(field, Decimal) else field.isoformat()
        decoded[data.hex()] = json.dumps(plain, default=as_text, ensure_ascii=False, separators=(",", ":"))
    producer.produce("avro", partition=n % 2, timestamp=first_ms + n * 60_000, **encoded)
assert producer.flush(60) == 0
json.dump({"schemas": list(schemas.values()), "decoded": decoded}, sys.stdout)

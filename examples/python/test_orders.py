from confluent_kafka import Consumer, Producer


def test_an_order_arrives(broker):
    producer = Producer({"bootstrap.servers": broker.bootstrap})
    producer.produce("orders", key=b"ada", value=b"mushroom pizza")
    assert producer.flush(30) == 0

    consumer = Consumer({"bootstrap.servers": broker.bootstrap, "group.id": "kitchen", "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    message = consumer.poll(30)
    consumer.close()
    assert (message.key(), message.value()) == (b"ada", b"mushroom pizza")

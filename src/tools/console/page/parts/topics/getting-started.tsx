import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Produced, ProduceRequest } from "../../../shared/message-api.ts";
import { apiPath, call } from "../../state/api.ts";
import { linkTo, go } from "../../state/router.ts";
import { Code, WithAddress } from "../code/code.tsx";
import { Card, Waiting } from "../common/page.tsx";
import { NoneVisible } from "../frame/none-visible.tsx";
import { cluster, topicList } from "../../state/live.ts";
import { Button } from "../common/button.tsx";
import { Input } from "../common/field.tsx";
import { addressFlag, bootstrap } from "../code/snippets.ts";
import { showToast } from "../common/toast.tsx";

const EXAMPLE_TOPIC = "orders";
const regions = ["EU", "US", "Africa"] as const;
const goods = ["tea", "kettle", "cup", "biscuits"] as const;
type Language = "Command line" | "Node" | "Python" | "Java" | "Go";

/** Shown while the user sees no topic with records. */
export function GettingStarted(): JSX.Element {
  const info = cluster.value;
  if (topicList.value.some(({ isInternal }) => !isInternal))
    return <FirstRecords title="No records yet: start with ten orders" />;
  if (info === undefined) return <Waiting what="the topics" />;
  if (info.showsAll === true) return <FirstRecords title="No topics yet: start with ten orders" />;
  return (
    <>
      <NoneVisible kind="topic" />
      {info.isLimited === true ? null : <FirstRecords title="Start with ten orders" />}
    </>
  );
}

function FirstRecords({ title }: { title: string }): JSX.Element {
  const [language, choose] = useState<Language>("Command line");
  const [isBusy, setBusy] = useState(false);
  const produce = async (): Promise<void> => {
    setBusy(true);
    await produceOrders().finally(() => setBusy(false));
    showToast("Ten orders produced", `Topic ${EXAMPLE_TOPIC}`);
    go(linkTo(["topics", EXAMPLE_TOPIC]));
  };
  const snippets = snippetsFor(bootstrap(), addressFlag());
  return (
    <div class="columns">
      <Card title={title}>
        <div class="page" style={{ justifyItems: "start" }}>
          <p>
            A topic is a log of records. Producers append to it, and any number of consumer groups
            read it, each at its own pace. Write a few records and look at them:
          </p>
          <Button data-changes kind="primary" disabled={isBusy} onClick={produce}>
            Produce ten orders
          </Button>
          <p class="muted">
            For a complete example, a shop with several services, run{" "}
            <code>npm run stream-store</code> in a clone of the repository.
          </p>
        </div>
      </Card>
      <Card
        title="Connect your own client"
        actions={
          <Input
            aria-label="Language"
            options={Object.keys(snippets)}
            value={language}
            onInput={choose}
          />
        }
      >
        <WithAddress>
          <Code text={snippets[language]} label={`example for ${language}`} />
        </WithAddress>
      </Card>
    </div>
  );
}

async function produceOrders(): Promise<void> {
  const topic = { name: EXAMPLE_TOPIC, partitions: 3 };
  await call("POST", apiPath(["topics"]), topic);
  for (let i = 0; i < 10; i++) {
    const region = regions[i % regions.length] ?? "EU";
    const request: ProduceRequest = {
      key: `order-${i + 1}`,
      value: JSON.stringify({
        id: `order-${i + 1}`,
        region,
        item: goods[(i * 7) % goods.length],
        amount: 1 + ((i * 3) % 4),
        total: Number((4.9 + i * 3.3).toFixed(2)),
      }),
      headers: [{ key: "source", value: "console" }],
    };
    await call<Produced>("POST", apiPath(["topics", EXAMPLE_TOPIC, "messages"]), request);
  }
}

function snippetsFor(address: string, flag: string): Readonly<Record<Language, string>> {
  const create = `moldau topic create orders -p 3${flag}`;
  return {
    "Command line": `${create}
echo '{"id":"order-1","total":4.9}' | moldau produce orders -k order-1${flag}
moldau consume orders${flag}`,
    Node: `import { connect, topic } from "moldau";

const kafka = await connect("${address}");
await kafka.admin.ensure(topic("orders"));
const producer = kafka.producer();
await producer.send("orders", { key: "order-1", value: '{"total":4.9}' });
for await (const order of kafka.consume("orders", { group: "billing", from: "earliest" })) {
  console.log(order.key?.toString(), order.value?.toString());
}`,
    Python: `# pip install confluent-kafka
# First run: ${create}
from confluent_kafka import Consumer, Producer

producer = Producer({"bootstrap.servers": "${address}"})
producer.produce("orders", key="order-1", value='{"total":4.9}')
producer.flush()

consumer = Consumer({"bootstrap.servers": "${address}", "group.id": "billing",
                     "auto.offset.reset": "earliest"})
consumer.subscribe(["orders"])
while True:
    record = consumer.poll(1.0)
    if record and not record.error():
        print(record.key(), record.value())`,
    Java: `// org.apache.kafka:kafka-clients:4.4.0
// First run: ${create}
var config = Map.<String, Object>of(
    "bootstrap.servers", "${address}", "group.id", "billing", "auto.offset.reset", "earliest");
try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
  producer.send(new ProducerRecord<>("orders", "order-1", "{\\"total\\":4.9}")).get();
}
try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
  consumer.subscribe(List.of("orders"));
  while (true) {
    for (var order : consumer.poll(Duration.ofSeconds(1))) System.out.println(order.value());
  }
}`,
    Go: `// go get github.com/twmb/franz-go
// First run: ${create}
client, err := kgo.NewClient(
	kgo.SeedBrokers("${address}"),
	kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
	kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
if err != nil {
	panic(err)
}
record := &kgo.Record{Topic: "orders", Key: []byte("order-1"), Value: []byte(\`{"total":4.9}\`)}
client.ProduceSync(context.Background(), record)
for {
	client.PollFetches(context.Background()).EachRecord(func(r *kgo.Record) {
		fmt.Println(string(r.Key), string(r.Value))
	})
}`,
  };
}

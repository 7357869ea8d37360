/** What connections cost a real node. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../test/interop/cache.ts";
import { Nodes, PARTITIONS } from "../broker/nodes.ts";
import { costOf, residentMegabytes } from "../processes.ts";
import { fetchedRecords, fetchRequest, metadataRequest, WireConnection } from "../wire.ts";
import type { Figures } from "./figures.ts";

const OPENED_AT_ONCE = 50;
const FETCHES = 6;
/** The defaults of Kafka's consumer. */
const FETCH_LIMITS = { maxWaitMs: 500, maxBytes: 1024 * 1024 };

async function waitForRecords(
  connection: WireConnection,
  topic: string,
  partition: number,
): Promise<void> {
  const request = fetchRequest(topic, partition, 0, FETCH_LIMITS);
  for (let count = 0; count < FETCHES; count++)
    assert.equal(fetchedRecords(await connection.send(request))[0]!.error, 0);
}

export async function measureConnections(
  count: number,
  { usesTls }: { readonly usesTls: boolean },
): Promise<Figures> {
  const folder = join(root, ".cache", "bench", `sizing-${process.pid}`);
  const nodes = await Nodes.start("moldau", folder, 1);
  const connections: WireConnection[] = [];
  try {
    const { pid } = nodes.brokers[0]!.process;
    const topic = await nodes.createTopic();
    const settings = nodes.clientSettings(usesTls);
    const port = Number(String(settings["bootstrap.servers"]).split(":")[1]);
    const ca = usesTls ? readFileSync(String(settings["ssl.truststore.location"])) : undefined;
    const open = async (): Promise<void> => {
      const connection = await WireConnection.open(port, ca);
      connections.push(connection);
      await connection.send(metadataRequest(topic));
    };
    const megabytesBefore = residentMegabytes(pid);
    const kilobytesEach = (): number => ((residentMegabytes(pid) - megabytesBefore) * 1000) / count;
    const opening = await costOf(pid, async () => {
      while (connections.length < count)
        await Promise.all(Array.from({ length: OPENED_AT_ONCE }, open));
    });
    const idleKilobytes = kilobytesEach();
    const fetching = await costOf(pid, () =>
      Promise.all(connections.map((one, index) => waitForRecords(one, topic, index % PARTITIONS))),
    );
    return {
      connections: count,
      "CPU to accept one and answer its first request, µs": (opening.cpu * 1e6) / count,
      "resident memory of an idle one, KB": idleKilobytes,
      "resident memory of one that fetches, KB": kilobytesEach(),
      "CPU of a fetch that waits and gets no records, µs": (fetching.cpu * 1e6) / count / FETCHES,
    };
  } finally {
    for (const connection of connections) connection.close();
    await nodes.stop({ keepData: false });
  }
}

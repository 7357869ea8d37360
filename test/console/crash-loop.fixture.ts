import type { ConsoleCluster } from "./console.fixture.ts";

/**
 * The group `crashing` stops at one record of partition 0 after each start. The group `healthy` has the same client id and
 * host, and starts again at the end of the topic between any two of those starts.
 */
export async function crashBesideOtherGroup(
  cluster: ConsoleCluster,
  topic: string,
  offset: number,
): Promise<AsyncDisposable> {
  const client = await cluster.connect("shared-id");
  await client.admin.alterGroupOffsets("crashing", [{ topic, partition: 0, offset }]);
  return cluster.repeat(500, async () => {
    for (const group of ["crashing", "healthy"]) {
      await using consumer = client.consume(topic, { group, from: "latest", commit: "manual" });
      await consumer.poll(1000);
    }
  });
}

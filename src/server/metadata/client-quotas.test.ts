import assert from "node:assert/strict";
import { test } from "node:test";
import { Map as ImmutableMap } from "immutable";
import { clientQuotaOf, connectionRateOf } from "./client-quotas.ts";
import { quotaKey, type ClientQuotaImage } from "./image.ts";

type Entity = Readonly<Record<string, string | null>>;

function imageOf(name: string, quotas: readonly (readonly [Entity, number])[]) {
  const entries = quotas.map(([fields, limit]): [string, ClientQuotaImage] => {
    const entity = new Map(Object.entries(fields));
    return [quotaKey(entity), { entity, values: new Map([[name, limit]]) }];
  });
  return { clientQuotas: ImmutableMap(entries) };
}

test("the most specific quota counts, in Kafka's order", () => {
  const order: readonly (readonly [Entity, number])[] = [
    [{ user: "ada", "client-id": "app" }, 1],
    [{ user: "ada", "client-id": null }, 2],
    [{ user: "ada" }, 3],
    [{ user: null, "client-id": "app" }, 4],
    [{ user: null, "client-id": null }, 5],
    [{ user: null }, 6],
    [{ "client-id": "app" }, 7],
    [{ "client-id": null }, 8],
  ];
  for (const [index, [, limit]] of order.entries()) {
    const image = imageOf("producer_byte_rate", order.slice(index).toReversed());
    assert.equal(clientQuotaOf(image, "producer_byte_rate", "ada", "app")?.limit, limit);
    assert.equal(clientQuotaOf(image, "consumer_byte_rate", "ada", "app"), undefined);
  }
});

test("a quota of a user is shared by its client ids, and a default is each one's own", () => {
  const scope = (entity: Entity, user: string, clientId: string) =>
    clientQuotaOf(
      imageOf("producer_byte_rate", [[entity, 1]]),
      "producer_byte_rate",
      user,
      clientId,
    )?.scope;
  assert.equal(scope({ user: "a" }, "a", "x"), scope({ user: "a" }, "a", "y"));
  assert.notEqual(scope({ user: null }, "a", "x"), scope({ user: null }, "b", "x"));
  assert.equal(scope({ "client-id": "x" }, "a", "x"), scope({ "client-id": "x" }, "b", "x"));
  const both = { user: "a", "client-id": null };
  assert.notEqual(scope(both, "a", "x"), scope(both, "a", "y"));
});

test("an address has its own connection rate, or the default", () => {
  const image = imageOf("connection_creation_rate", [
    [{ ip: "10.0.0.1" }, 5],
    [{ ip: null }, 9],
  ]);
  assert.equal(connectionRateOf(image, "10.0.0.1"), 5);
  assert.equal(connectionRateOf(image, "10.0.0.2"), 9);
  assert.equal(connectionRateOf(imageOf("x", []), "10.0.0.2"), undefined);
});

/** All tests of the exports are in this file, so that only one process runs the type checker. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { testBroker } from "../../src/testing/index.ts";
import { apiDocuments, everyName } from "./api-document.ts";
import { checkDocument } from "./documents.fixture.ts";
import { isSchema, packageExports } from "./exported-names.ts";
import { INTERNAL_EXPORTS, INTERNAL_MEMBERS } from "./internal-names.ts";
import { root } from "../lib.ts";

test("docs/reference/api agrees with the sources", async () => {
  const made = await apiDocuments();
  for (const [path, text] of made) checkDocument(path, text);
  const there = fs
    .readdirSync(join(root, "docs/reference/api"))
    .map((name) => `docs/reference/api/${name}`);
  assert.deepEqual(there.sort(), [...made.keys()].sort());
});

test("each internal name exists, and the API reference does not mention it", async () => {
  const exported = [...everyName().keys()].flatMap(({ name, members }) => [
    name,
    ...members.map((member) => `${name}.${member.name}`),
  ]);
  const members = Object.entries(INTERNAL_MEMBERS).flatMap(([owner, names]) =>
    names.map((name) => `${owner}.${name}`),
  );
  const internal = [...Object.values(INTERNAL_EXPORTS).flat(), ...members];
  assert.deepEqual(
    internal.filter((name) => !exported.includes(name)),
    [],
  );
  const reference = [...(await apiDocuments()).values()].join("");
  assert.deepEqual(
    members.filter((name) => reference.includes(`\`${name}\``)),
    [],
  );
  assert.doesNotMatch(reference, /isAtWork|positionsToCommit|heapFactorOf|readonly types\?: \{/);
});

test("every name that the package exports has a doc comment", () => {
  const silent = [...everyName().keys()]
    .filter((name) => name.doc === "" && !isSchema(name))
    .map(({ name, file }) => `${name} in ${file}`);
  assert.deepEqual(silent, []);
});

test("every admin call validates all its arguments", async () => {
  await using broker = await testBroker({ clock: "virtual" });
  await using kafka = await broker.connect();
  const admin = packageExports()
    .get("moldau/client")
    ?.find(({ name }) => name === "Admin");
  assert(admin !== undefined);
  for (const { name: call, signature } of admin.members) {
    if (["constructor", "close", "Symbol.asyncDispose"].includes(call)) continue;
    const names = [...signature.matchAll(/[(,]\s*(\w+)\??: /g)].map(([, name]) => name);
    const method: unknown = Reflect.get(kafka.admin, call);
    assert(typeof method === "function");
    const callWith = (argument: string | undefined, value: unknown) => {
      const given = names.map((name) => (name === argument ? value : undefined));
      return Reflect.apply(method, kafka.admin, given) as Promise<unknown>;
    };
    const message = "there is no option timoutMs; timeoutMs is meant";
    await assert.rejects(callWith("options", { timoutMs: 5 }), { message }, call);
    // Only the broker can judge the `hmac` of a token.
    for (const name of names.filter((argument) => argument !== "hmac")) {
      const refusal = { code: "INVALID_ARGUMENT", message: new RegExp(`^${name}\\b`) };
      await assert.rejects(callWith(name, [true]), refusal, `${name} of ${call}`);
    }
  }
});

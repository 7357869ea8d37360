import assert from "node:assert/strict";
import { test } from "node:test";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { type } from "arktype";
import * as v from "valibot";
import { z } from "zod";
import { z as z3 } from "zod/v3";
import { json } from "./codec.ts";

async function write(schema: StandardSchemaV1, value: unknown): Promise<string> {
  return String(await json(schema).encode(value));
}

const row = Object.freeze({ id: "u1", secret: "hash" });
const User = z.object({ id: z.string() });
const renamed = User.transform(({ id }) => ({ userId: id }));

class Entity {
  readonly id = "u1";
  readonly secret = "hash";
}

class Hiding extends Entity {
  toJSON(): object {
    return { id: this.id };
  }
}

class WithGetter {
  readonly id = "u1";
  readonly #name = "Ada";
  get name(): string {
    return this.#name;
  }
}

test("a field that the schema ignores is refused with its path, and the remedies work", async () => {
  const libraries: [strict: StandardSchemaV1, loose: StandardSchemaV1][] = [
    [z.object({ a: z.array(User) }), z.object({ a: z.array(z.looseObject(User.shape)) })],
    [
      z3.object({ a: z3.array(z3.object({ id: z3.string() })) }),
      z3.object({ a: z3.array(z3.object({ id: z3.string() }).passthrough()) }),
    ],
    [
      v.object({ a: v.array(v.object({ id: v.string() })) }),
      v.object({ a: v.array(v.looseObject({ id: v.string() })) }),
    ],
    [
      type({ a: type({ id: "string" }).array() }),
      type({ a: type({ id: "string", "[string]": "unknown" }).array() }),
    ],
  ];
  for (const [schema, loose] of libraries) {
    for (const item of [row, new Entity(), { id: "u1", toJSON: () => row }]) {
      const value = { a: [{ id: "u0" }, item] };
      await assert.rejects(write(schema, value), {
        message: /^a\[1\]\.secret: the schema ignores/,
      });
      if (item === row) assert.equal(await write(loose, value), JSON.stringify(value));
    }
    for (const item of [new Hiding(), { id: "u1", secret: undefined, method() {} }])
      assert.equal(await write(schema, { a: [item] }), '{"a":[{"id":"u1"}]}');
  }
});

test("an ignored field is found in each kind of container, and beside transformations", async () => {
  const cases: [StandardSchemaV1, unknown][] = [
    [z.object({}), { secret: "hash" }],
    [renamed, row],
    [User.catch({ id: "" }), row],
    [z.object({ a: z.any().transform(({ id }) => id), b: User }), { a: { ...row }, b: row }],
    [User.transform(({ id }) => id), row],
    [User.refine(async () => true), row],
    [z.object({ user: User }).transform(({ user }) => ({ owner: user })), { user: row }],
    [z.record(z.string(), renamed), { a: row }],
    [z.map(z.string(), User), new Map([["a", row]])],
    [z.set(User), new Set([row])],
    [z.union([z.string(), User]), row],
    [z.intersection(User, z.object({ a: z.string().optional() })), row],
    [z.object({ id: z.string(), ns: z.number() }), { ...row, ns: 1790000000000000000n }],
    [z.object({ id: z.string(), name: z.string() }), Object.assign(new WithGetter(), row)],
    [
      v.pipe(
        v.object({ id: v.string() }),
        v.transform(({ id }) => [id]),
      ),
      row,
    ],
    [type({ id: "string", "+": "delete" }), { ...row }],
    [type({ id: "string" }).or({ other: "number" }), row],
    [type({ id: "string" }).pipe(({ id }) => ({ userId: id })), row],
  ];
  for (const [schema, value] of cases)
    await assert.rejects(write(schema, value), /secret: the schema ignores/);
  await assert.rejects(write(v.tuple([v.string()]), ["u1", "hash"]), /\[1\]: the schema ignores/);
});

test("a value whose fields the schema knows is written as it is", async (t) => {
  t.mock.method(process, "emitWarning", () => undefined);
  const at = new Date(5);
  const any = z.object({ id: z.string(), secret: z.unknown() });
  const cases: [StandardSchemaV1, unknown][] = [
    [renamed, { id: "u1" }],
    [z.array(renamed).transform((users) => users.slice(1)), [{ id: "u1" }, { id: "u2" }]],
    [any.transform(({ id }) => ({ id })), row],
    [any.transform(async ({ secret }) => ({ other: secret })), { id: "u1", secret: row }],
    [z.object({ a: z.any() }).transform(({ a }) => ({ b: a, id: a.id })), { a: row }],
    [z.looseObject(User.shape).transform(({ id }) => id), row],
    [z.looseObject({}).transform(({ a }) => Object(a).id), { a: row }],
    [z.array(z.any().transform(({ id }) => ({ id }))), [row, { ...row }]],
    [z.instanceof(Entity).transform(({ id }) => id), new Entity()],
    [z.unknown().transform((value) => new Map([["all", value]])), row],
    [z.preprocess((value) => ({ id: Object(value).name }), User), { name: "u1" }],
    [z.preprocess((value) => structuredClone(value), renamed), { id: "u1" }],
    [z.object({ id: z.string().default("u1"), a: z.number().optional() }), { a: undefined }],
    [z.record(z.string().toUpperCase(), z.string()), row],
    [z.union([z.object({ other: z.number() }), any]), row],
    [
      z.object({ at: z.date(), text: z.date().transform(String), copy: z.coerce.date() }),
      { at, text: at, copy: at },
    ],
    [z.instanceof(Buffer).transform((bytes) => ({ size: bytes.length })), Buffer.of(1)],
    [z.custom<typeof row>((value) => Object(value).id === "u1"), row],
    [User.nullable().catch(null), { id: 5 }],
    [User, new WithGetter()],
    [
      v.pipe(
        v.object({ id: v.string() }),
        v.transform(({ id }) => ({ userId: id })),
      ),
      { id: "u1" },
    ],
    [v.objectWithRest({ id: v.string() }, v.string()), row],
    [type({ id: "string", n: "number = 1" }).pipe(({ id }) => ({ userId: id })), { id: "u1" }],
    [type({ a: "object", b: "Record<string, unknown>", at: "Date" }), { a: row, b: { row }, at }],
    [type({ id: "string" }).or({ other: "number" }), { other: 1, id: undefined }],
    [type("unknown"), row],
    [
      type({ id: "string" })
        .pipe(() => 1)
        .or({ id: "number" }),
      { id: 1 },
    ],
    [type(["string", "...", "object[]"]), ["a", row]],
  ];
  for (const [schema, value] of cases)
    assert.equal(await write(schema, value), JSON.stringify(value));
});

test("a getter that the schema checks and JSON leaves out is refused", async () => {
  const schema = User.extend({ name: z.string().optional() });
  await assert.rejects(write(schema, new WithGetter()), /name: .* no own property/);
  const shown = Object.assign(new WithGetter(), { toJSON: () => ({ id: "u1", name: "Ada" }) });
  assert.equal(await write(schema, shown), '{"id":"u1","name":"Ada"}');
});

test("a field of a later branch of a union is refused, and written once that branch is first", async () => {
  const Full = User.extend({ secret: z.string() });
  await assert.rejects(write(z.union([User, Full]), row), { remedy: /put that branch first/ });
  assert.equal(await write(z.union([Full, User]), row), JSON.stringify(row));
  assert.equal(await write(z.union([Full, User]), { id: "u1" }), '{"id":"u1"}');
});

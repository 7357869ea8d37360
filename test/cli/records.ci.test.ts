import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { uniqueName } from "../client/target.fixture.ts";
import { jsonLines, scratchFolder } from "./moldau.fixture.ts";
import { differencesIn, Session } from "./session.fixture.ts";

const scratch = scratchFolder();
let moldau: Session;
before(async () => {
  moldau = await Session.open();
});
after(async () => {
  await moldau.close();
  scratch.remove();
});

/** A topic that keeps records with old timestamps. */
async function endlessTopic(partitions = 1): Promise<string> {
  const topic = await moldau.topic(partitions);
  await moldau.ok(["topic", "alter", topic, "-c", "retention.ms=-1"]);
  return topic;
}

/** Writes a file for a test. */
function file(name: string, text: string): string {
  const path = join(scratch.path, name);
  fs.writeFileSync(path, text);
  return path;
}

test("produced lines are consumed, with keys, headers and every codec", async () => {
  const topic = await moldau.topic(1);
  for (const codec of ["none", "gzip", "snappy", "lz4", "zstd"]) {
    const args = ["produce", topic, "-K", "\\t", "-H", `codec=${codec}`, "-z", codec];
    assert.equal(await moldau.ok(args, { input: `k1\t${codec} one\nk2\t${codec} two` }), "");
  }
  const raw = await moldau.ok(["consume", topic, "-e", "-o", "raw"]);
  assert.match(raw, /^none one\nnone two\ngzip one\n/);
  assert.equal(raw.split("\n").length, 11);
  const [eighth] = await moldau.lines(["consume", topic, "--from", "-2", "-e"]);
  const { offset, key, value, headers } = eighth ?? {};
  assert.deepEqual(
    [offset, key, value, headers],
    [8, "k1", "zstd one", [{ key: "codec", value: "zstd" }]],
  );
  const template = [
    "consume",
    topic,
    "-n",
    "2",
    "--from",
    "4",
    "-t",
    "%p/%o %k=%v %{header:codec}",
  ];
  assert.equal(await moldau.ok(template), "0/4 k1=snappy one snappy\n0/5 k2=snappy two snappy\n");
});

test("produce reads the ndjson of consume: bytes, nulls, times and headers survive", async () => {
  const [from, to] = [await endlessTopic(), await endlessTopic()];
  const input = [
    { key: "k", value: null, timestamp: 1_700_000_000_000 },
    { keyBase64: "/wA=", value: "ä\n\u0000", headers: [{ key: "h", valueBase64: "/w==" }] },
    { value: "", headers: [{ key: "n", value: null }] },
  ];
  await moldau.ok(["produce", from, "-f", "ndjson"], {
    input: input.map((one) => JSON.stringify(one)).join("\n"),
  });
  const first = await moldau.ok(["consume", from, "-e", "-o", "ndjson"]);
  await moldau.ok(["produce", to, "-f", "ndjson"], { input: first });
  const second = await moldau.ok(["consume", to, "-e", "-o", "ndjson"]);
  const without = (lines: string) => jsonLines(lines).map(({ topic: _topic, ...rest }) => rest);
  assert.deepEqual(without(second), without(first));
  assert.deepEqual(without(first)[0], {
    partition: 0,
    offset: 0,
    timestamp: 1_700_000_000_000,
    key: "k",
    value: null,
    headers: [],
  });
  assert.equal(without(first)[1]?.["keyBase64"], "/wA=");
  assert.match(
    await moldau.fails(["produce", to, "-f", "ndjson"], 5, { input: '{"value":""}\n{oops' }),
    /line 2/,
  );
});

test("produce sends arguments and files with fixed parts, and prints offsets", async () => {
  const topic = await endlessTopic(3);
  const sent = await moldau.lines([
    "produce",
    topic,
    "a",
    "b",
    "-p",
    "1",
    "--timestamp",
    "2026-01-31T12:00Z",
  ]);
  const where = sent.map(({ partition, offset, timestamp }) => [partition, offset, timestamp]);
  assert.deepEqual(where, [
    [1, 0, Date.UTC(2026, 0, 31, 12)],
    [1, 1, Date.UTC(2026, 0, 31, 12)],
  ]);
  const path = file("lines.txt", "1;2;3;");
  await moldau.ok(["produce", topic, "-l", path, "-D", ";", "-p", "2"]);
  await moldau.ok(["produce", topic, "-f", "whole", "-l", path, "-p", "2", "-k", "file"]);
  assert.equal(
    await moldau.ok(["consume", topic, "-e", "-p", "2", "-t", "%k|%v"]),
    "|1\n|2\n|3\nfile|1;2;3;\n",
  );
  assert.equal(await moldau.ok(["produce", topic, "-T", "tee", "-p", "0"]), "tee\n");
  assert.equal((await moldau.lines(["produce", topic, "-n", "1", "x", "y", "-p", "0"])).length, 1);
  const dry = await moldau.run(["produce", topic, "a", "b", "--dry-run"]);
  assert.equal(dry.stderr, `would send 2 records to ${topic}, 2 bytes of keys and values\n`);
  await moldau.fails(["produce", topic, "-l", join(scratch.path, "none")], 3);
  await moldau.fails(["produce", uniqueName("nowhere"), "x"], 3);
  await moldau.fails(["produce", topic, "x", "-a", "2"], 2);
});

test("produce sends tombstones and null markers, and can create the topic", async () => {
  const topic = await moldau.topic();
  await moldau.ok(["produce", topic, "-k", "gone", "--tombstone"]);
  await moldau.ok(["produce", topic, "-K", "=", "-Z"], { input: "a=\n=b\n" });
  await moldau.ok(["produce", topic, "--null", "NULL", "NULL", ""]);
  const records = await moldau.lines(["consume", topic, "-e"]);
  assert.deepEqual(
    records.map(({ key, value }) => [key, value]),
    [
      ["gone", null],
      ["a", null],
      [null, "b"],
      [null, null],
      [null, ""],
    ],
  );
  await moldau.fails(["produce", topic, "--tombstone"], 2);
  await moldau.fails(["produce", topic, "-k", "gone", "--tombstone", "value"], 2);
  await moldau.ok(["produce", topic, "-k", "gone", "--tombstone", ""]);
  const { code, stderr } = await moldau.run(["replay", topic, "missing", "--dry-run"]);
  assert.deepEqual([code, /no topic missing.*--create/.test(stderr)], [0, true]);
});

test("numbers are encoded and decoded", async () => {
  const topic = await moldau.topic();
  const encode = ["--encode", "key=int64", "--encode", "value=float32"];
  await moldau.ok(["produce", topic, "-K", ":", ...encode], { input: "7:0.5\n-1:2\n" });
  const decode = ["consume", topic, "-e", "-d", "key=int64", "-d", "value=float32"];
  const records = await moldau.lines(decode);
  assert.deepEqual(
    records.map(({ key, value }) => [key, value]),
    [
      [7, 0.5],
      [-1, 2],
    ],
  );
  assert.equal(await moldau.ok([...decode, "-t", "%k:%v"]), "7:0.5\n-1:2\n");
  assert.equal(await moldau.ok(["consume", topic, "-e", "-s", "key=>q$", "-t", "%k"]), "7\n-1\n");
  const [wrong] = await moldau.lines(["consume", topic, "-n", "1", "-d", "int32"]);
  assert.equal(wrong?.["keyError"], "int32 has 4 bytes, not 8");
  assert.equal(wrong?.["keyBase64"], "AAAAAAAAAAc=");
  assert.match(
    await moldau.fails(["produce", topic, "--encode", "int8", "many"], 2),
    /"many" is not a whole number/,
  );
  assert.match(await moldau.fails(["consume", topic, "-d", "int31"], 2), /did you mean: int32/);
});

test("--from and --until select a range", async () => {
  const topic = await endlessTopic();
  const lines = [1000, 2000, 3000, 4000].map((timestamp) =>
    JSON.stringify({ value: `at ${timestamp}`, timestamp }),
  );
  await moldau.ok(["produce", topic, "-f", "ndjson"], { input: lines.join("\n") });
  const read = async (...args: string[]): Promise<string> =>
    (await moldau.ok(["consume", topic, "-e", "-o", "raw", ...args]))
      .replaceAll("at ", "")
      .replaceAll("\n", " ");
  assert.equal(await read("--from", "1970-01-01T00:00:02Z"), "2000 3000 4000 ");
  assert.equal(await read("--from", "s@3000"), "3000 4000 ");
  assert.equal(await read("--from", "2"), "3000 4000 ");
  assert.equal(await read("--from", "-1"), "4000 ");
  assert.equal(await read("--from", "latest"), "");
  assert.equal(await read("--from", "15m"), "");
  assert.equal(await read("--until", "2"), "1000 2000 ");
  assert.equal(await read("--until", "e@4000", "--from", "1"), "2000 3000 ");
  assert.equal(await read("--until", "-1"), "1000 2000 3000 ");
  assert.equal((await moldau.run(["consume", topic, "-e", "--from", "99"])).code, 1);
  assert.match(
    await moldau.fails(["consume", topic, "--from", "soon"], 2),
    /--from does not understand "soon"/,
  );
});

test("--grep and --key-is select records", async () => {
  const topic = await moldau.topic();
  await moldau.ok(["produce", topic, "-K", ":", "-H", "kind=fruit"], {
    input: "1:apple\n2:banana\n3:cherry\n",
  });
  const found = async (...args: string[]): Promise<string> =>
    moldau.ok(["consume", topic, "-e", "-t", "%v", ...args]);
  assert.equal(await found("--grep", "an|err"), "banana\ncherry\n");
  assert.equal(await found("--grep", "fruit"), "apple\nbanana\ncherry\n");
  assert.equal(await found("--key-is", "2"), "banana\n");
  assert.equal(await found("--grep", "an|err", "-n", "1"), "banana\n");
  await moldau.fails(["consume", topic, "--grep", "("], 2);
});

test("records can be printed in every format", async () => {
  const topic = await moldau.topic(1);
  await moldau.ok(["produce", topic, "-k", "k", "-H", "h=1", 'say "hi"']);
  const print = (...args: string[]): Promise<string> =>
    moldau.ok(["consume", topic, "-e", "-o", ...args]);
  assert.match(await print("table"), /^0@0 {5}\d\d:\d\d:\d\d\.\d{3} {2}k → say "hi" {2}\[h=1\]\n$/);
  assert.match(await print("wide"), new RegExp(`^${topic}-0@0 {2}\\d{4}-.*Z {2}k → `));
  const [json] = JSON.parse(await print("json")) as Record<string, unknown>[];
  assert.equal(json?.["value"], 'say "hi"');
  assert.match(await print("yaml"), new RegExp(`^- topic: ${topic}\n {2}partition: 0\n`));
  assert.match(
    await print("csv"),
    new RegExp(`^topic,.*,headers\r\n${topic},0,0,\\d+,k,"say ""hi""",h=1\r\n$`),
  );
  assert.equal(await print("id"), `${topic}-0@0\n`);
  assert.equal(await print("raw"), 'say "hi"\n');
  assert.equal(await moldau.ok(["consume", topic, "-e", "-f", "%k %s\\n"]), 'k say "hi"\n');
});

test("tail prints the newest records of all partitions in the order of their timestamps", async () => {
  const topic = await endlessTopic(3);
  const lines = Array.from({ length: 12 }, (_, index) => ({
    value: String(index),
    timestamp: 1000 + index,
  }));
  for (const [index, line] of lines.entries()) {
    await moldau.ok(["produce", topic, "-f", "ndjson", "-p", String(index % 3)], {
      input: JSON.stringify(line),
    });
  }
  const last = await moldau.ok(["tail", topic, "-e", "-o", "raw"]);
  assert.equal(last, "2\n3\n4\n5\n6\n7\n8\n9\n10\n11\n");
  const three = await moldau.ok(["tail", topic, "--from", "-3", "-e", "-o", "raw"]);
  assert.equal(three, "9\n10\n11\n");
  const found = await moldau.ok(["tail", "-r", `${topic}|none`, "-e", "-n", "2", "-o", "id"]);
  assert.equal(found.split("\n").length, 3);
});

test("replay copies records with their timestamps to topics and files, and back", async () => {
  const source = await endlessTopic(2);
  const lines = [1, 2, 3].map((number) =>
    JSON.stringify({
      key: `k${number}`,
      value: `v${number}`,
      timestamp: number * 1000,
      headers: [{ key: "n", value: String(number) }],
    }),
  );
  await moldau.ok(["produce", source, "-f", "ndjson"], { input: lines.join("\n") });
  const copy = uniqueName("copy");
  const shown = async (topic: string): Promise<string> =>
    (await moldau.ok(["consume", topic, "-e", "-t", "%k %v %T %h"])).split("\n").sort().join("\n");
  await moldau.fails(["replay", source, copy], 3);
  const [done] = await moldau.lines(["replay", source, copy, "--create"]);
  assert.deepEqual(differencesIn(done), ["records null>+3"]);
  assert.equal(await shown(copy), await shown(source));
  assert.equal((await moldau.lines(["topic", "list", copy]))[0]?.["partitions"], 2);
  const [plan] = await moldau.lines(["replay", source, copy, "--grep", "v2", "--dry-run"]);
  assert.deepEqual(differencesIn(plan), ["records null>1"]);
  const path = join(scratch.path, "records.ndjson");
  const printed = await moldau.run(["replay", source, "--to-file", path, "-n", "2"]);
  assert.equal(printed.stderr, `wrote 2 records of ${source} to ${path}\n`);
  assert.equal(fs.readFileSync(path, "utf8").split("\n").length, 3);
  const back = await endlessTopic();
  await moldau.ok(["replay", "--from-file", path, back]);
  assert.equal((await moldau.lines(["consume", back, "-e"])).length, 2);
  const ownEnd = await moldau.lines(["replay", back, back]);
  assert.deepEqual(differencesIn(ownEnd[0]), ["records null>+2"]);
  await moldau.fails(["replay", source], 2);
});

test("record delete deletes up to an offset, a time, or all but the last records", async () => {
  const topic = await moldau.topic(2, ["a", "b", "c", "d"]);
  const [plan, other] = await moldau.lines([
    "record",
    "delete",
    topic,
    "--before",
    "2",
    "--dry-run",
  ]);
  assert.deepEqual(differencesIn(plan), ["first offset 0>2", "records up to 2>null"]);
  assert.equal(other?.["result"], "unchanged");
  await moldau.fails(["record", "delete", topic, "--before", "2"], 2);
  await moldau.ok(["record", "delete", `${topic}:0`, "--before", "2", "-y"]);
  assert.equal(await moldau.ok(["consume", topic, "-e", "-o", "raw"]), "c\nd\n");
  await moldau.ok(["record", "delete", `${topic}:0`, "--before", "-1", "-y"]);
  assert.equal(await moldau.ok(["consume", topic, "-e", "-o", "raw"]), "d\n");
  const json = file(
    "delete.json",
    JSON.stringify({ version: 1, partitions: [{ topic, partition: 0, offset: -1 }] }),
  );
  await moldau.ok(["record", "delete", topic, "--offset-json-file", json, "-y"]);
  assert.equal(await moldau.ok(["consume", topic, "-e", "-o", "raw"]), "");
  await moldau.fails(["record", "delete", `${topic}:7`, "--before", "2", "-y"], 2);
});

test("record produce and record consume are synonyms", async () => {
  const topic = await moldau.topic();
  await moldau.ok(["record", "produce", topic, "x"]);
  assert.equal(await moldau.ok(["record", "consume", topic, "-e", "-o", "raw"]), "x\n");
});

/** Keys and values of a topic. */
async function pairsIn(topic: string): Promise<unknown[]> {
  const records = await moldau.lines(["consume", topic, "-e"]);
  return records.map(({ key, value }) => [key, value]);
}

test("a file of records can have a byte-order mark, UTF-16, any line ends and blank lines", async () => {
  const mark = "\ufeff";
  const lines = "ada:1\nbö:2\n";
  const json = '{"key":"ada","value":"1"}\n{"key":"bö","value":"2"}\n';
  const saved = (text: string): readonly Buffer[] => [
    Buffer.from(mark + text),
    Buffer.from(mark + text, "utf16le"),
    Buffer.from(mark + text, "utf16le").swap16(),
    Buffer.from(`${text.replaceAll("\n", "\r\n")}\r\n\r\n`),
    Buffer.from(text.replaceAll("\n", "\r")),
    Buffer.from(text.replace("\n", `\n${mark}`)),
  ];
  for (const [args, text] of [
    [["-K", ":"], lines],
    [["-f", "ndjson"], json],
  ] as const) {
    for (const [index, bytes] of saved(text).entries()) {
      const topic = await moldau.topic();
      const path = join(scratch.path, `saved-${index}`);
      fs.writeFileSync(path, bytes);
      await moldau.ok(["produce", topic, ...args, "-l", path]);
      await moldau.ok(["produce", topic, ...args], { input: bytes });
      const pair = [
        ["ada", "1"],
        ["bö", "2"],
      ];
      assert.deepEqual(await pairsIn(topic), [...pair, ...pair], `${args.join(" ")} ${index}`);
    }
  }
});

test("input that is not text is refused, and nothing of such a file is written", async () => {
  const topic = await moldau.topic();
  const path = join(scratch.path, "not-text");
  // The invalid byte is not in the first chunk of the file.
  const latin1 = Buffer.from(`${"a".repeat(99)}\n`.repeat(1000) + "café\n", "latin1");
  for (const [bytes, reason] of [
    [latin1, "is not valid UTF-8"],
    [Buffer.from("a\nb\n", "utf16le"), "has zero bytes"],
  ] as const) {
    fs.writeFileSync(path, bytes);
    const printed = await moldau.fails(["produce", topic, "-l", path], 2);
    assert.match(printed, new RegExp(`not-text ${reason}.*nothing was written\n.*-f whole`));
  }
  const input = latin1.subarray(-5);
  assert.match(await moldau.fails(["produce", topic], 2, { input }), /stdin is not valid UTF-8/);
  assert.deepEqual(await pairsIn(topic), []);
  await moldau.ok(["produce", topic, "-f", "whole"], { input });
  assert.equal((await moldau.lines(["consume", topic, "-e"]))[0]?.["valueBase64"], "Y2Fm6Qo=");
});

test("zero bytes can separate records, or keys from values", async () => {
  const topic = await moldau.topic();
  await moldau.ok(["produce", topic, "-D", "\\0"], { input: "a\0b\0" });
  await moldau.ok(["produce", topic, "-K", "\\0"], { input: "k\0c\n" });
  assert.deepEqual(await pairsIn(topic), [
    [null, "a"],
    [null, "b"],
    ["k", "c"],
  ]);
});

test("blank lines are records, except at the end of a file", async () => {
  const topic = await moldau.topic();
  await moldau.ok(["produce", topic, "-l", file("blank.txt", "a\n\nb\n\n\n")]);
  await moldau.ok(["produce", topic], { input: "c\n\n" });
  const values = (await moldau.lines(["consume", topic, "-e"])).map(({ value }) => value);
  assert.deepEqual(values, ["a", "", "b", "c", ""]);
});

test("a file with an invalid line is refused before anything is written; a stream can be continued", async () => {
  const topic = await moldau.topic();
  const text = '{"value":"1"}\n{"value":"2"}\n{"value" "3"}\n{"value":"4"}\n';
  const path = file("broken.ndjson", text);
  const args = ["produce", topic, "-f", "ndjson"];
  assert.match(await moldau.fails([...args, "-l", path], 2), /line 3 of .*nothing was written/);
  assert.deepEqual(await pairsIn(topic), []);
  const printed = await moldau.fails(args, 5, { input: text });
  assert.match(printed, /line 3 of stdin: .*; 2 records are written\n.*--lines 3-\n$/);
  const mended = text.replace('" "3', '":"3');
  await moldau.ok([...args, "--lines", "3-"], { input: mended });
  assert.deepEqual(
    await pairsIn(topic),
    ["1", "2", "3", "4"].map((value) => [null, value]),
  );
  assert.match(
    await moldau.fails(["produce", topic, "-K", ":"], 5, { input: "a:5\nb\n" }),
    /line 2 of stdin has no key.*; 1 record is written/,
  );
});

test("the partition of a line is used or refused, but not that of a consumed record", async () => {
  const topic = await moldau.topic(2);
  const args = ["produce", topic, "-f", "ndjson"];
  const lines = [
    { value: "there", partition: 1 },
    { value: "read", key: "k", partition: 7, offset: 3 },
  ];
  await moldau.ok(args, { input: lines.map((line) => JSON.stringify(line)).join("\n") });
  const there = await moldau.lines(["consume", topic, "-e", "-p", "1"]);
  assert.ok(there.some(({ value }) => value === "there"));
  assert.equal((await pairsIn(topic)).length, 2);
  const wrong = file("partition.ndjson", '{"value":"x","partition":2}');
  assert.match(
    await moldau.fails([...args, "-l", wrong], 2),
    /line 1 of .*: .* has no partition 2; nothing was written/,
  );
});

test("a timestamp in seconds is refused, because retention would delete the record", async () => {
  const topic = await moldau.topic();
  const printed = await moldau.fails(["produce", topic, "x", "--timestamp", "1700000000"], 2);
  assert.match(printed, /is in seconds\n.*1700000000000/);
  const input = '{"value":"x","timestamp":1700000000}';
  assert.match(await moldau.fails(["produce", topic, "-f", "ndjson"], 2, { input }), /seconds/);
  assert.deepEqual(await pairsIn(topic), []);
});

test("replay reads files like produce, and does not overwrite files without --yes", async () => {
  const target = await moldau.topic();
  const broken = file("replay.ndjson", '\ufeff{"value":"1"}\n{"payload":"2"}\n{"value":3\n');
  const args = ["replay", "--from-file", broken, target];
  assert.match(await moldau.fails(args, 2), /line 3 of .*; nothing was written/);
  fs.appendFileSync(broken, "\n");
  fs.writeFileSync(broken, fs.readFileSync(broken, "utf8").replace(":3", ":3}"));
  await moldau.ok(args);
  await moldau.ok([...args, "--from-line", "2", "--grep", "3", "--new-timestamps"]);
  assert.deepEqual(
    (await pairsIn(target)).map((pair) => (pair as string[])[1]),
    ["1", "2", "3", "3"],
  );
  await moldau.fails([...args, "--until", "3"], 2);
  const kept = file("kept.ndjson", "precious");
  assert.match(await moldau.fails(["replay", target, "--to-file", kept], 2), /already exists/);
  assert.equal(fs.readFileSync(kept, "utf8"), "precious");
  await moldau.ok(["replay", target, "--to-file", kept, "--yes"]);
  assert.equal(jsonLines(fs.readFileSync(kept, "utf8")).length, 4);
  const nowhere = join(scratch.path, "none", "x");
  assert.match(
    await moldau.fails(["replay", target, "--to-file", nowhere], 1),
    /its folder does not exist/,
  );
});

test("tail -n prints the last records of all partitions, and stops", async () => {
  const topic = await endlessTopic(3);
  for (const value of ["1", "2", "3", "4", "5"]) {
    const place = ["-p", String(Number(value) % 3), "--timestamp", `2026-01-31T12:0${value}Z`];
    await moldau.ok(["produce", topic, value, ...place]);
  }
  assert.equal(await moldau.ok(["tail", topic, "-n", "2", "-o", "raw"]), "4\n5\n");
  assert.equal(await moldau.ok(["tail", topic, "-n", "9", "-o", "raw"]), "1\n2\n3\n4\n5\n");
});

test("with -d json, plain text stays text", async () => {
  const topic = await moldau.topic(1);
  await moldau.ok(["produce", topic, "-k", "ada", '{"a":1}', "no JSON"]);
  const read = await moldau.lines(["consume", topic, "-e", "-d", "json"]);
  assert.deepEqual(
    read.map(({ key, value }) => [key, value]),
    [
      ["ada", { a: 1 }],
      ["ada", "no JSON"],
    ],
  );
});

test("a timestamp given as an offset is recognised", async () => {
  const topic = await moldau.topic(1);
  await moldau.ok(["produce", topic, "a"]);
  for (const more of [[], ["-e"]]) {
    const error = await moldau.fails(["consume", topic, "--from", "1797628560829", ...more], 1);
    assert.match(error, /s@1797628560829/);
  }
});

test("a record that is too large is reported with its line, and the others are written", async () => {
  const topic = await moldau.topic();
  const path = file("large.txt", `one\n${"x".repeat(2 ** 21)}\nthree\n`);
  const printed = await moldau.fails(["produce", topic, "-l", path], 5);
  assert.match(printed, /^MESSAGE_TOO_LARGE line 2 of .*large\.txt: /);
  assert.deepEqual(
    (await moldau.lines(["consume", topic, "-e"])).map(({ value }) => value),
    ["one", "three"],
  );
});

test("the remedy for a record that is too large names the limit that it exceeds", async () => {
  const topic = await moldau.topic();
  const produce = ["produce", topic, "-l", file("limits.txt", `one\n${"x".repeat(1_100_000)}\n`)];
  assert.match(await moldau.fails(produce, 5), /fix: .*-X max\.request\.size=2097152,/);
  const raised = [...produce, "-X", "max.request.size=2097152"];
  const refused = await moldau.fails(raised, 5);
  assert.match(refused, new RegExp(`topic alter ${topic} -c max.message.bytes=2097152\n`));
  assert.doesNotMatch(refused, /max\.request\.size/);
  await moldau.ok(["topic", "alter", topic, "-c", "max.message.bytes=2097152"]);
  await moldau.ok(raised);
});

test("produce refuses options without effect, and accepts JSON as an argument", async () => {
  const topic = await moldau.topic();
  const path = file("idle.txt", "a\n");
  for (const args of [
    ["x", "-l", path],
    ["-f", "ndjson", "-K", ":"],
    ["-f", "whole", "--from-line", "2", "-l", path],
  ]) {
    assert.match(await moldau.fails(["produce", topic, ...args], 2), /cannot be used with/);
  }
  await moldau.ok(["produce", topic, "-f", "ndjson", '{"key":"k","value":"v"}']);
  assert.deepEqual(await pairsIn(topic), [["k", "v"]]);
});

test("replay copies a record above 1 MiB to a topic that takes it, also through a file", async () => {
  const [source, copy] = [await moldau.topic(), uniqueName("copy")];
  const input = "x".repeat(1_100_000);
  await moldau.ok(["config", "set", "topic", source, "max.message.bytes=2000000"]);
  await moldau.ok(["produce", source, "-X", "max.request.size=2000000"], { input });
  await moldau.ok(["replay", source, copy, "--create"]);
  const path = file("large.ndjson", await moldau.ok(["consume", source, "-e"]));
  await moldau.ok(["replay", "--from-file", path, copy]);
  const copied = await moldau.lines(["consume", copy, "-e"]);
  assert.deepEqual(
    copied.map(({ value }) => value === input),
    [true, true],
  );
});

test("consume prints records of every size whole and in order", async () => {
  const topic = await moldau.topic(1);
  // Around the sizes at which a record no longer fits into a chunk of the output.
  const lengths = [1, 7_000, 7_000, 3_000, 3_000, 20_000, 20_000, 2, 44_000, 70_000, 3, 3_000];
  const values = lengths.flatMap((length) => ["€", "\u0001"].map((one) => one.repeat(length)));
  const input = `${values.join("\n")}\n`;
  await moldau.ok(["produce", topic], { input });
  const lines = await moldau.lines(["consume", topic, "-e"]);
  assert.deepEqual(
    lines.map((line) => line["value"]),
    values,
  );
  assert.equal(await moldau.ok(["consume", topic, "-e", "-o", "raw"]), input);
});

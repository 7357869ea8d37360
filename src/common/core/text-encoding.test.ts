import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { decodeText, detectEncoding, utf8Chunks } from "./text-encoding.ts";

const NAME = { name: "it.txt" };

/** A text as editors save it. */
function saved(text: string, encoding: "utf-8" | "utf-16le" | "utf-16be", mark: boolean): Buffer {
  const all = `${mark ? "\ufeff" : ""}${text}`;
  if (encoding === "utf-8") return Buffer.from(all);
  const little = Buffer.from(all, "utf16le");
  return encoding === "utf-16le" ? little : little.swap16();
}

async function streamed(bytes: Buffer, size: number): Promise<string> {
  const pieces = async function* (): AsyncGenerator<Buffer> {
    for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
  };
  const chunks: Buffer[] = [];
  for await (const chunk of utf8Chunks(pieces(), "it.txt")) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

test("a text decodes the same from every encoding, whole or in pieces", async () => {
  await fc.assert(
    fc.property(
      fc.string({ unit: "grapheme" }).map((text) => text.replaceAll(/[\0\ufeff]/g, "")),
      fc.constantFrom("utf-8", "utf-16le", "utf-16be"),
      fc.integer({ min: 1, max: 9 }),
      async (text, encoding, size) => {
        const bytes = saved(text, encoding, true);
        assert.equal(decodeText(bytes, NAME), text);
        assert.equal(await streamed(bytes, size), text);
      },
    ),
  );
});

test("UTF-16 without a byte order mark is detected", async () => {
  for (const encoding of ["utf-16le", "utf-16be"] as const) {
    for (const text of ["ab", '{"key":"ä"}\n', "a=1\r\nb=2\r\n", "name,größe\n"]) {
      const bytes = saved(text, encoding, false);
      assert.equal(decodeText(bytes, NAME), text);
      assert.equal(await streamed(bytes, 64), text);
    }
  }
});

test("binary records are not detected as UTF-16", async () => {
  for (const text of [
    "abc\0def\0ghi\n",
    "a\0b\n",
    "a\0b\0c\n",
    "\u0001\0\u0002\0\n\0",
    "\0\0\0\u0007",
  ]) {
    assert.equal(await streamed(Buffer.from(text), 64), text);
  }
});

test("a short typed line is decoded without waiting for more input", () => {
  assert.deepEqual(detectEncoding(Buffer.from("a\n"), false), { encoding: "utf-8", markBytes: 0 });
  assert.equal(detectEncoding(Buffer.from([0xef, 0xbb]), false), undefined);
});

test("bytes that are not text are refused with their line number", () => {
  const latin1 = Buffer.from("one\r\ntwo\rcafé \ufffd", "latin1");
  const refused = (bytes: Buffer, message: RegExp): void => {
    assert.throws(() => decodeText(bytes, NAME), { code: "TEXT_UNREADABLE", message });
  };
  refused(latin1, /^line 3 of it\.txt is not UTF-8 \(byte 0xe9\)$/);
  refused(Buffer.concat([Buffer.from("\ufffd\n\ufffd\n"), Buffer.of(0xff)]), /^line 3 of it\.txt/);
  refused(Buffer.from("a\nb\0"), /^line 2 of it\.txt has a zero byte/);
  refused(Buffer.from([0xff, 0xfe, 0, 0, 65, 0, 0, 0]), /UTF-32/);
  refused(Buffer.from([0xff, 0xfe, 65, 0, 66]), /does not continue/);
  assert.equal(decodeText(latin1, { ...NAME, orLatin1: true }), latin1.toString("latin1"));
});

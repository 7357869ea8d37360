import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { decodeText, utf8Chunks } from "./text-encoding.ts";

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
  for await (const chunk of utf8Chunks(pieces(), NAME)) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

test("a text decodes the same from every encoding, whole or in pieces", async () => {
  await fc.assert(
    fc.property(
      fc.string({ unit: "grapheme" }).map((text) => text.replaceAll(/[\0\ufeff]/g, "")),
      fc.constantFrom("utf-8", "utf-16le", "utf-16be"),
      fc.integer({ min: 2, max: 9 }),
      async (text, encoding, size) => {
        const bytes = saved(text, encoding, true);
        assert.equal(decodeText(bytes, NAME), text);
        assert.equal(await streamed(bytes, size), text);
      },
    ),
  );
});

test("invalid bytes and zero bytes are refused with the name of the file and the line", async () => {
  const zeros = "it.txt has zero bytes, so it is not UTF-8 text";
  for (const [bytes, fault, line = 1] of [
    [Buffer.from("a\n\ncafé au lait\nà", "latin1"), "it.txt is not valid UTF-8", 3],
    // The second piece begins within a character.
    [Buffer.concat([Buffer.from("a\nbä\n"), Buffer.of(0xfc)]), "it.txt is not valid UTF-8", 3],
    [Buffer.from("café").subarray(0, -1), "it.txt is not valid UTF-8"],
    [saved("ab", "utf-16le", true).subarray(0, -1), "it.txt is not valid UTF-16LE"],
    [Buffer.from("a\nb\n\nc\0\n"), zeros, 4],
    [saved("a=1\n", "utf-16le", false), zeros],
    [saved("a=1\n", "utf-16be", false), zeros],
    // UTF-32 begins with the mark of UTF-16.
    [Buffer.of(0xff, 0xfe, 0, 0, 65, 0, 0, 0), zeros],
  ] as const) {
    const message = `line ${line} of ${fault}`;
    const error = { code: "TEXT_UNREADABLE", message, remedy: "Save the file as UTF-8." };
    assert.throws(() => decodeText(bytes, NAME), error);
    await assert.rejects(streamed(bytes, 4), error);
  }
});

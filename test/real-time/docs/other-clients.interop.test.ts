import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { javaClassPath, python } from "../../interop/cache.ts";
import { QUICK_JVM } from "../../interop/jvm.ts";
import { Blocks } from "./blocks.fixture.ts";

const blocks = new Blocks();

test("the block for Python runs", async () => {
  const path = dirname(await python());
  const [, produce = "", consume = ""] = blocks.text("python").split("\n");
  await blocks.run("sh", ["-ec", produce], { path });
  const output = await blocks.run("sh", ["-ec", `exec ${consume}`], { path, until: /received/ });
  assert.match(output, /received \d+ x /);
});

test("the program in Python runs", async () => {
  const file = blocks.write("hello.py", blocks.text("python-hello"));
  assert.match(await blocks.run(await python(), [file]), /mushroom pizza/);
});

test("the block for Java runs", async () => {
  const file = blocks.write("Hello.java", blocks.text("java"));
  const output = await blocks.run("java", [...QUICK_JVM, "-cp", await javaClassPath(), file]);
  assert.match(output, /^hello from Java$/m);
});

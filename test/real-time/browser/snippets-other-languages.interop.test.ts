/** The examples in Python and Java that the page of an empty cluster shows. The interop suite has their libraries. */
import * as fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { javaClassPath, python } from "../../interop/cache.ts";
import { startCluster } from "./cluster.fixture.ts";
import { exampleFor, runIn } from "./programs.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

useBrowser();

test("the example in Python runs", async () => {
  await using empty = await startCluster({ network: "tcp" });
  await page.goto((await empty.startConsole()).address);
  fs.writeFileSync(join(empty.folder, "example.py"), await exampleFor("Python"));
  await runIn(empty.folder, [await python(), "-u", "example.py"], /b'order-1' b'\{"total":4\.9\}'/);
});

test("the example in Java runs", async () => {
  await using empty = await startCluster({ network: "tcp" });
  await page.goto((await empty.startConsole()).address);
  const packages = ["clients.consumer", "clients.producer", "common.serialization"];
  const imports = [...packages.map((name) => `org.apache.kafka.${name}`), "java.time", "java.util"];
  const main = `public static void main(String[] args) throws Exception {\n${await exampleFor("Java")}\n}`;
  const source = `${imports.map((name) => `import ${name}.*;\n`).join("")}public class Example { ${main} }\n`;
  fs.writeFileSync(join(empty.folder, "Example.java"), source);
  await runIn(
    empty.folder,
    ["java", "-cp", await javaClassPath(), "Example.java"],
    /\{"total":4\.9\}/,
  );
});

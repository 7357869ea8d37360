/** `apply --check` reads or refuses each shape of a large file within its bound of memory. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { testBroker } from "../../../src/testing/test-broker.ts";
import { environment, scratchFolder } from "../../cli/moldau.fixture.ts";
import { WITH_AUTHORIZER } from "../../console/console.fixture.ts";
import { bin } from "./process.fixture.ts";

const FILE_BYTES = 4 * 1024 * 1024;
const MEMORY_MB_MAX = 300;
/** `maxRSS` would include the memory that this process had when it started the command. */
const PRINT_PEAK =
  "data:text/javascript,import fs from 'node:fs';process.on('exit',()=>console.error(String(parseInt(fs.readFileSync('/proc/self/status','utf8').split('VmHWM:')[1]))))";
const NO_ERROR = /^\d+\n$/;

const fields = (count: number): string =>
  Array.from({ length: count }, (_, at) => `a${at}: 1`).join();

/** A file is its head and its item, which is repeated with a number in place of each `N`. */
const SHAPES: readonly (readonly [name: string, head: string, item: string, stderr: RegExp])[] = [
  [
    "topics with settings",
    "topics:\n",
    "  topic-N:\n    partitions: 6\n    replicas: 1\n    config:\n      retention.ms: 604800000\n      cleanup.policy: delete\n",
    NO_ERROR,
  ],
  ["topics in one line each", "topics:\n", "  topic-N: { partitions: 6, replicas: 1 }\n", NO_ERROR],
  ["principals", "acls:\n", "  user-N:\n    - { allow: read, resources: [topic:tN] }\n", NO_ERROR],
  ["names of topics", "topics:\n", "  some-topic-N:\n", /at most \d+ topics/],
  [
    "shared settings",
    `x-a: &a { config: { ${fields(10)} } }\ntopics:\n`,
    `  ${"t".repeat(60)}N: *a\n`,
    /at most \d+ settings/,
  ],
  [
    "merged maps",
    `x-a: &a { ${fields(100)} }\nx-b:\n`,
    `  - <<: *a # ${"c".repeat(60)}\n`,
    /at most \d+ merged/,
  ],
  ["values", "x-a: [", "a,", /at most \d+ keys and values/],
  ["maps", "x-a: [", "{},", /at most \d+ maps/],
  ["empty lines", "topics: {}", "\n", /must be read at once/],
];

for (const [name, head, item, expected] of SHAPES) {
  test(
    `a file of 4 MiB with ${name} needs less than ${MEMORY_MB_MAX} MB`,
    { timeout: 300_000 },
    async (context) => {
      const scratch = scratchFolder();
      context.after(() => scratch.remove());
      await using broker = await testBroker({ network: "tcp", settings: WITH_AUTHORIZER });
      const itemAt = (at: number): string => item.replaceAll("N", String(100_000 + at));
      const length = Math.floor((FILE_BYTES - head.length) / itemAt(0).length);
      const file = join(scratch.path, "kafka.yaml");
      fs.writeFileSync(file, head + Array.from({ length }, (_, at) => itemAt(at)).join(""));
      const child = spawn(
        process.execPath,
        ["--import", PRINT_PEAK, bin, "apply", file, "--check", "-b", broker.bootstrap],
        {
          env: environment({ XDG_CONFIG_HOME: scratch.path }),
          stdio: ["ignore", "ignore", "pipe"],
        },
      );
      const stderr = await text(child.stderr);
      const peakMb = (Number(/(\d+)\n$/.exec(stderr)?.[1]) * 1024) / 1e6;
      context.diagnostic(`${Math.round(peakMb)} MB`);
      assert.match(stderr, expected);
      assert.ok(peakMb < MEMORY_MB_MAX, `${peakMb} MB`);
    },
  );
}

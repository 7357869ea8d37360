/** `npm run bench -- registry`: the CPU time of producing and consuming with a schema registry, beside Confluent's JavaScript client. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { bundleLibrary } from "../../scripts/build/bundle-library.ts";
import { protobufDescriptor } from "../../src/common/schemas/protobuf/protobuf-format.ts";
import { benchConfluent, installedCopy, root } from "../../test/interop/cache.ts";
import { startMoldau } from "../../test/interop/moldau.ts";
import { run } from "../../test/interop/processes.ts";
import { reservePort } from "../../test/real-time/ports.fixture.ts";
import { moldauModule } from "../client/clients.ts";
import { createTopic } from "../client/data.ts";
import { median, printConditions, printTable, saveTable, summary } from "../report.ts";
import { FORMAT_TITLES, FORMATS, orderShape, type Format } from "./shapes.ts";

const { schemas, values } = orderShape(3);
const LOAD_TIMEOUT_MS = 120_000;
const CLIENTS = ["moldau", "confluent"] as const;
const LOADS = ["produce", "consume"] as const;

/** Returns a row for each load. */
async function measureFormat(
  format: Format,
  rounds: number,
  port: number,
  measure: (job: object) => Promise<number>,
): Promise<string[][]> {
  const timesUs = LOADS.map(() => ({
    moldau: new Array<number>(),
    confluent: new Array<number>(),
  }));
  for (let round = 0; round < rounds; round++) {
    for (const client of round % 2 === 0 ? CLIENTS : CLIENTS.toReversed()) {
      const topic = `${format}-${client}-${round}`;
      await createTopic(port, topic);
      for (const [at, load] of LOADS.entries()) {
        timesUs[at]![client].push(
          await measure({ client, load, topic, format, schema: schemas[format] }),
        );
      }
    }
  }
  return timesUs.map(({ moldau, confluent }, at) => [
    `${FORMAT_TITLES[format]}, ${LOADS[at]}`,
    summary(moldau),
    summary(confluent),
    `${(median(moldau) / median(confluent)).toFixed(2)}×`,
  ]);
}

export async function compareWithRegistry(args: string[]): Promise<void> {
  const flag = { type: "boolean", default: false } as const;
  const { values: options, positionals: names } = parseArgs({
    args,
    allowPositionals: true,
    options: { quick: flag, save: flag },
  });
  if (options.quick && options.save) throw new Error("the figures of --quick cannot be saved");
  const [rounds, records] = options.quick ? [1, 20_000] : [3, 60_000];
  const program = join(await installedCopy("bench-codecs", import.meta.dirname), "program.mjs");
  const confluent = join(await benchConfluent(), "package.json");
  await bundleLibrary();
  mkdirSync(join(root, ".cache", "bench"), { recursive: true });
  const folder = mkdtempSync(join(root, ".cache", "bench", "registry-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  printConditions();
  const address = `127.0.0.1:${await reservePort()}`;
  const broker = await startMoldau({
    dataDir: join(folder, "data"),
    logPath: join(folder, "log"),
    settings: { "group.initial.rebalance.delay.ms": "0" },
    args: ["--schema-registry", address],
  });
  const common = {
    bootstrap: broker.bootstrap,
    registry: `http://${address}`,
    moldau: moldauModule(),
    confluent,
    descriptor: protobufDescriptor(schemas.PROTOBUF, []).toString("base64"),
    values,
    records,
    warmUpRecords: 20_000,
  };
  const measure = async (job: object): Promise<number> => {
    writeFileSync(join(folder, "job.json"), JSON.stringify({ ...common, ...job }));
    const { code, stdout, stderr } = await run(
      process.execPath,
      [program, join(folder, "job.json")],
      { timeoutMs: LOAD_TIMEOUT_MS },
    );
    if (code !== 0) throw new Error(`a load has failed:\n${stderr}`);
    return Number(stdout.trim().split("\n").at(-1));
  };
  const table = [["CPU time of a record, µs", "Moldau", "Confluent", "ratio"]];
  try {
    for (const format of FORMATS) {
      if (names.length > 0 && !names.includes(format.toLowerCase())) continue;
      table.push(...(await measureFormat(format, rounds, broker.port, measure)));
    }
  } finally {
    await broker.stop();
  }
  printTable(table);
  if (options.save)
    saveTable("registry", table, { method: `Median and range of ${rounds} rounds.` });
}

/** `npm run bench -- commands`: the CPU time and the memory of `moldau consume` and `moldau produce`. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { kcat } from "../test/interop/cache.ts";
import { moldauBin, startMoldau } from "../test/interop/moldau.ts";
import { reservePort } from "../test/real-time/ports.fixture.ts";
import { endedChildrenCpuSeconds, peakMegabytes } from "./processes.ts";
import { median, printConditions, printTable, saveTable, summary, valueText } from "./report.ts";
import { SHIPMENT_SCHEMA, shipmentOf } from "./shipments.ts";

const SAMPLE_EVERY_MS = 10;

interface Command {
  readonly name: string;
  readonly words: readonly string[];
  /** The file that it gets through a pipe. */
  readonly piped?: string;
}

interface Cost {
  readonly seconds: number;
  readonly megabytes: number;
}

/** Each import fills a topic that later commands export. */
function commandsFor(bootstrap: string, registry: string, records: number): readonly Command[] {
  const moldau = (line: string, url = registry): string[] => [
    process.execPath,
    moldauBin(),
    ...`${line} -b ${bootstrap} --registry`.split(" "),
    url,
  ];
  const avro = "produce avro --create -f ndjson --value-schema shipment.avsc";
  const csv = "produce csv --create -f csv --key-column id";
  const peer = (line: string): string[] => [kcat(), "-b", bootstrap, "-q", ...line.split(" ")];
  const consume = (topic: string): string => `consume ${topic} -n ${records}`;
  return [
    { name: "`produce -l`, ndjson as Avro", words: moldau(`${avro} -l ndjson`) },
    { name: "the same from a pipe", words: moldau(avro), piped: "ndjson" },
    { name: "`produce -l`, CSV as JSON", words: moldau(`${csv} -l rows`, "") },
    { name: "the same CSV from a pipe", words: moldau(csv, ""), piped: "rows" },
    {
      name: "`produce -l`, keys and JSON",
      words: moldau("produce json --create -K | -l lines", ""),
    },
    { name: "the same lines from a pipe", words: moldau("produce json -K |", ""), piped: "lines" },
    { name: "the same lines with `kcat -P`", words: peer("-P -t json -K | -l lines") },
    { name: "`consume`, JSON, with a registry", words: moldau(consume("json")) },
    { name: "the same without a registry", words: moldau(consume("json"), "") },
    { name: "the same with `kcat -C -J`", words: peer(`-C -J -t json -c ${records}`) },
    { name: "`consume`, Avro, decoded", words: moldau(consume("avro")) },
  ];
}

function writeInputs(folder: string, records: number): void {
  const shipments = Array.from({ length: records }, (_, number) => shipmentOf(number));
  const inputs = {
    ndjson: shipments.map((value) => JSON.stringify({ key: value.id, value })),
    lines: shipments.map((value) => `${value.id}|${JSON.stringify(value)}`),
    rows: [
      "id,customer,region,price,street,city,zip",
      ...shipments.map(({ id, customer, region, price, address }) =>
        [id, customer, region, price, address.street, address.city, address.zip].join(),
      ),
    ],
  };
  for (const [name, lines] of Object.entries(inputs)) {
    fs.writeFileSync(join(folder, name), `${lines.join("\n")}\n`);
    console.log(`# ${name}: ${valueText(fs.statSync(join(folder, name)).size / 1e6)} MB`);
  }
  fs.writeFileSync(join(folder, "shipment.avsc"), JSON.stringify(SHIPMENT_SCHEMA));
}

async function costOfCommand({ words, piped }: Command, cwd: string): Promise<Cost> {
  const [program = "", ...args] = words;
  const before = endedChildrenCpuSeconds();
  const child = spawn(program, args, { cwd, stdio: ["pipe", "pipe", "inherit"] });
  if (piped === undefined) child.stdin.end();
  else fs.createReadStream(join(cwd, piped)).pipe(child.stdin);
  child.stdout.resume();
  let megabytes = 0;
  // A process that has just ended has no memory.
  const sample = (): void => void (megabytes = peakMegabytes(child.pid!) || megabytes);
  const sampling = setInterval(sample, SAMPLE_EVERY_MS);
  await once(child, "exit").finally(() => clearInterval(sampling));
  assert.equal(child.exitCode, 0, words.join(" "));
  return { seconds: endedChildrenCpuSeconds() - before, megabytes };
}

export async function measureCommands(args: string[]): Promise<void> {
  const options = {
    records: { type: "string", default: "300000" },
    rounds: { type: "string", default: "3" },
    save: { type: "boolean", default: false },
  } as const;
  const { values } = parseArgs({ args, options });
  const records = Number(values.records);
  printConditions();
  await using cleanup = new AsyncDisposableStack();
  const { path } = cleanup.use(fs.mkdtempDisposableSync(join(tmpdir(), "moldau-bench-commands-")));
  writeInputs(path, records);
  const registry = `127.0.0.1:${await reservePort()}`;
  const broker = await startMoldau({
    dataDir: join(path, "data"),
    logPath: join(path, "broker.log"),
    args: ["--schema-registry", registry],
  });
  cleanup.defer(() => broker.stop());
  const commands = commandsFor(broker.bootstrap, `http://${registry}`, records);
  const costs = new Map(commands.map((command) => [command, [] as Cost[]]));
  for (let round = 0; round < Number(values.rounds); round++)
    for (const command of round % 2 === 0 ? commands : commands.toReversed())
      costs.get(command)?.push(await costOfCommand(command, path));
  const table = [
    ["command", "CPU seconds", "peak MB"],
    ...[...costs].map(([{ name }, all]) => [
      name,
      summary(all.map(({ seconds }) => seconds)),
      valueText(median(all.map(({ megabytes }) => megabytes))),
    ]),
  ];
  printTable(table);
  if (values.save)
    saveTable("commands", table, {
      method: `${valueText(records)} records, medians of ${values.rounds} rounds.`,
    });
}

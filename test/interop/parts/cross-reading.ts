import { join } from "node:path";
import { runReporting, type ClientProgram } from "../client-program.ts";
import type { Context, Part, PartWithOwnBrokers } from "../part.ts";
import { run } from "../processes.ts";

/** Lets each client write its topics, and returns those whose records others may read. */
async function write(
  context: Context,
  part: string,
  clients: readonly ClientProgram[],
): Promise<ClientProgram[]> {
  const writers: ClientProgram[] = [];
  for (const client of clients) {
    const title = `${client.name} writes with every codec`;
    const hasWritten = await context.report.test(part, title, async () => {
      const [program, ...first] = await client.command();
      const args = [...first, "cross-write", "--bootstrap", context.broker.bootstrap];
      const outcome = await run(program, args);
      if (outcome.code !== 0) throw new Error(`${outcome.stdout}${outcome.stderr}`);
    });
    if (hasWritten) writers.push(client);
  }
  return writers;
}

function read(
  context: Context,
  part: string,
  reader: ClientProgram,
  writers: readonly ClientProgram[],
): Promise<void> {
  const args = ["cross-read", "--writers", writers.map(({ name }) => name).join(",")];
  return runReporting(reader, context, `${part}, ${reader.name}`, args);
}

/** Every client writes the same records with every codec, and every client reads them all. */
export function crossReadingPart(clients: readonly ClientProgram[]): Part {
  const name = "cross-reading";
  return {
    name,
    about: "what one client wrote, every other one reads: keys, values, headers, timestamps",
    async run(context) {
      const writers = await write(context, name, clients);
      for (const reader of writers) await read(context, name, reader, writers);
    },
  };
}

/** The same between one more client and the others. The topics have fixed names, so it has a broker of its own. */
export function crossReadingPartOf(
  client: ClientProgram,
  others: readonly ClientProgram[],
): PartWithOwnBrokers {
  const name = `cross-reading-${client.name}`;
  return {
    name,
    about: `${client.name} reads what the other clients wrote, and they read its records`,
    ownBrokers: true,
    async run(own) {
      const dataDir = join(own.scratch, "data");
      const broker = await own.start(own.product, { dataDir, logPath: `${dataDir}.log` });
      try {
        const context = { ...own, broker };
        const writers = await write(context, name, [client, ...others]);
        for (const reader of writers) {
          await read(context, name, reader, reader === client ? writers : [client]);
        }
      } finally {
        await broker.stop();
      }
    },
  };
}

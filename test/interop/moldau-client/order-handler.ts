/**
 * The programs of the part `failures`. `member` processes orders and appends each success to the file `GROUP.done`. It
 * fails while the folder has the file `outage`, and group `billing` fails on foreign orders until it has the file `fixed`.
 * `rerun` runs the group's dead letters again, and is killed after its first transaction.
 */
import { appendFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../../src/libraries/client/connect.ts";

class GatewayError extends Error {}
class InvalidOrder extends Error {}
class UnknownCurrency extends Error {}

const [mode, bootstrap = "", group = "", folder = ""] = process.argv.slice(2);
const kafka = await connect(bootstrap);

function handle(order: string, topic: string): void {
  if (order.startsWith("poison")) throw new InvalidOrder(`${order} has no total`);
  if (existsSync(join(folder, "outage"))) throw new GatewayError("timeout after 3000 ms");
  if (order.startsWith("foreign") && group === "billing" && !existsSync(join(folder, "fixed")))
    throw new UnknownCurrency('no rate for "CHF"');
  appendFileSync(join(folder, `${group}.done`), `${order} ${topic}\n`);
}

if (mode === "rerun") {
  await kafka.admin.rerunDeadLetters(group, {
    all: true,
    onProgress({ letters }) {
      if (letters > 0) process.kill(process.pid, "SIGKILL");
    },
  });
} else {
  const worker = kafka.worker(
    "orders",
    {
      group,
      concurrency: 1,
      ...(group === "shipping" && {
        groupProtocol: "classic",
        sessionTimeoutMs: 6_000,
        heartbeatIntervalMs: 500,
      }),
      retry: {
        attempts: (error) => (error instanceof GatewayError ? 2 : 1),
        delayMs: 50,
        delayMaxMs: 500,
      },
      deadLetter: "orders-dead",
    },
    ({ value, topic, isRerun }) => handle(String(value), isRerun ? "orders-dead" : topic),
  );
  await worker.done;
}
await kafka.close();

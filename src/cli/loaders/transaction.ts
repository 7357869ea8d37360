import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/transaction.ts";

export const transactionCommands: readonly CommandSpec[] = [
  withCode(specs.txnList, async () => (await import("../commands/cluster/transaction.ts")).runList),
  withCode(
    specs.txnDescribe,
    async () => (await import("../commands/cluster/transaction.ts")).runDescribe,
  ),
  withCode(
    specs.txnProducers,
    async () => (await import("../commands/cluster/transaction.ts")).runProducers,
  ),
  withCode(
    specs.txnHanging,
    async () => (await import("../commands/cluster/transaction.ts")).runHanging,
  ),
  withCode(
    specs.txnAbort,
    async () => (await import("../commands/cluster/transaction.ts")).runAbort,
  ),
];

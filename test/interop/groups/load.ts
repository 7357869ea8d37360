import type { Group } from "../part.ts";
import { batchReadersPart } from "../parts/batch-readers.ts";
import { clientMemoryPart } from "../parts/client-memory.ts";
import { failuresPart } from "../parts/failures.ts";
import { livePart } from "../parts/live.ts";
import { outboxPart, outboxWorkerPart } from "../parts/outbox.ts";
import { sendfilePart } from "../parts/sendfile.ts";
import { streamKillsParts } from "../parts/stream-kills.ts";
import { workerGuidePart } from "../parts/worker-guide.ts";
import { webhooksPart } from "../parts/webhooks.ts";
import { workersPart } from "../parts/workers.ts";

/** These parts need the machine alone. */
export const load: Group = [
  sendfilePart,
  ...streamKillsParts,
  failuresPart,
  workersPart,
  workerGuidePart,
  webhooksPart,
  outboxPart,
  outboxWorkerPart,
  livePart,
  batchReadersPart,
  clientMemoryPart,
];

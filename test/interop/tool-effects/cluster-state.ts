/** The whole state of a cluster as lines. They leave out only what two runs cannot share: times, salts and random ids. */
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { valueOf } from "../../../src/libraries/client/calls/outcome.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { recordsOfImage } from "../../../src/server/metadata/image-writer.ts";
import { decodeClusterRecord } from "../../../src/server/metadata/record-codec.ts";
import { batchesIn } from "../../../src/common/records/record-batch.ts";
import { storedKeysOf } from "../../../src/common/security/sasl/scram.ts";
import type { Log } from "../../../src/server/storage/log.ts";
import type { CaseCluster } from "./case-cluster.ts";

/** A credential is shown as the one of these passwords that it accepts. */
const PASSWORDS = ["secret", "other", "secret,iterations=8192"];
/** The folder in which `kafka-storage` formats directories. */
export const FORMATTED = "formatted";

export async function stateOf(cluster: CaseCluster): Promise<string[]> {
  const files = formattedFiles(join(cluster.surroundings.folder, FORMATTED));
  const image = cluster.nodes.get(1)?.broker.image;
  if (image === undefined) return files;
  await using kafka = await cluster.connect();
  const lines = [
    ...Array.from(recordsOfImage(image), metadataLine),
    ...[...cluster.nodes.keys()].flatMap((id) => storageLines(cluster, id)),
    ...(await groupLines(kafka)),
    ...(await otherLines(kafka)),
  ];
  const topicName = (id: string): string => image.topicsById.get(id)?.name ?? id;
  return lines.map((line) => line.replace(/(?<="topicId":")[^"]+/, topicName));
}

function format(label: string, value: unknown): string {
  const withBigInts = (_name: string, field: unknown): unknown =>
    typeof field === "bigint" ? String(field) : field;
  return `${label} ${JSON.stringify(value, withBigInts)}`;
}

function metadataLine({ kind, value }: ReturnType<typeof decodeClusterRecord>): string {
  if (kind === "AccessControlEntryRecord") return format(kind, { ...value, id: undefined });
  if (kind === "ClientQuotaRecord") {
    const entity = value.entity.map((part) => format(part.entityType, part.entityName)).sort();
    return format(kind, { ...value, entity });
  }
  if (kind !== "UserScramCredentialRecord") return format(kind, value);
  const { name, mechanism, iterations } = value;
  const hash = mechanism === 1 ? "sha256" : "sha512";
  const salted = { salt: Buffer.from(value.salt), iterations };
  const password = PASSWORDS.find((known) =>
    storedKeysOf(hash, known, salted).storedKey.equals(value.storedKey),
  );
  return format(kind, { name, hash, iterations, password: password ?? value.storedKey });
}

function storageLines({ nodes, disks }: CaseCluster, id: number): string[] {
  const logs = [...(nodes.get(id)?.state.logManager.logs() ?? [])];
  const moving = (disks.get(id)?.files() ?? [])
    .map(dirname)
    .filter((path) => path.endsWith("-future"));
  return [
    // The records of the coordinators appear as groups and transactions.
    ...logs.filter(({ topic }) => !topic.startsWith("__")).flatMap(logLines),
    ...new Set(moving.map((path) => path.replace(/\.\w+-future$/, " is being filled"))),
  ].map((line) => `broker ${id} ${line}`);
}

function logLines(log: Log): string[] {
  const { name, folder, logStartOffset, lastStableOffset, logEndOffset } = log;
  const lines = [format(folder, { logStartOffset, lastStableOffset, logEndOffset })];
  const limits = { maxBytes: log.sizeBytes, upToOffset: logEndOffset, minOneBatch: true };
  for (const batch of batchesIn(Buffer.concat(log.read(logStartOffset, limits).chunks))) {
    const { compression, isTransactional, isControl } = batch;
    for (const record of batch.records()) {
      const [key, value] = [record.key?.toString(), record.value?.toString()];
      const headers = record.headers.map((header) => [header.key, header.value?.toString()]);
      const fields = { key, value, headers, compression, isTransactional, isControl };
      lines.push(format(`${name}@${record.offset}`, fields));
    }
  }
  return lines;
}

async function groupLines({ admin }: Kafka): Promise<string[]> {
  const lines: string[] = [];
  for (const { group, type, state } of await admin.listGroups()) {
    const { members } = await admin.describeGroup(group);
    lines.push(format(`group ${group}`, { type, state, members: members.length }));
    const offsets =
      type === "Share"
        ? (await admin.shareGroupOffsetsOf([group])).flatMap(valueOf)
        : await admin.groupOffsets(group);
    for (const offset of offsets) lines.push(format(`offset ${group}`, offset));
  }
  return lines;
}

async function otherLines({ admin }: Kafka): Promise<string[]> {
  const ids = (await admin.listTransactions()).map(({ transactionalId }) => transactionalId);
  const transactions = (await admin.describeTransactions(ids)).map(valueOf);
  const { voters } = await admin.describeMetadataQuorum();
  const { features } = await admin.describeFeatures();
  return [
    ...transactions.map((found) => format("transaction", { ...found, startTimestamp: undefined })),
    ...voters.map(({ replicaId, directoryId, endpoints }) =>
      format(`voter ${replicaId}`, { directoryId, endpoints }),
    ),
    ...features.map(({ name, level }) => `feature ${name}=${level}`),
  ];
}

function formattedFiles(folder: string): string[] {
  if (!fs.existsSync(folder)) return [];
  const paths = fs
    .readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => fs.statSync(join(folder, path)).isFile());
  let lines = paths
    .sort()
    .flatMap((path) => fileLines(join(folder, path)).map((line) => `${path} ${line}`));
  // A random directory id is replaced wherever it occurs, so a voter must still have the id of its directory.
  for (const [, path = "", id = ""] of lines.join("\n").matchAll(/^(\S+) directory\.id=(.*)$/gm)) {
    const hex = Buffer.from(id, "base64url").toString("hex");
    lines = lines.map((line) => line.replace(id, `id of ${path}`).replace(hex, `id of ${path}`));
  }
  return lines;
}

function fileLines(path: string): string[] {
  const bytes = fs.readFileSync(path);
  if (!path.endsWith(".checkpoint"))
    return bytes
      .toString()
      .split("\n")
      .filter((line) => !line.startsWith("#"));
  return [...batchesIn(bytes)].flatMap((batch) =>
    Array.from(batch.records(), ({ offset, key, value }) => {
      if (offset === 0 || value === null) return "header";
      if (batch.isControl) return `control ${key?.toString("hex")} ${value.toString("hex")}`;
      return metadataLine(decodeClusterRecord(value));
    }),
  );
}

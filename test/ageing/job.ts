/** A job is a short-lived application. Its user, client id, topic, groups and transactional id all have its name. */
import assert from "node:assert/strict";
import type { Admin } from "../../src/libraries/client/admin/admin.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";

/** A topic that outlives the jobs, which all write to it. */
export const JOURNAL = "journal";
/** The user of the long-lived client. */
export const RESIDENT = "resident";
/** The settings of three nodes with a listener named `LOGIN`. */
export const JOB_SETTINGS: Readonly<Record<string, string>> = {
  "default.replication.factor": "3",
  "min.insync.replicas": "2",
  "auto.create.topics.enable": "false",
  "offsets.topic.num.partitions": "3",
  "transaction.state.log.num.partitions": "3",
  "share.coordinator.state.topic.num.partitions": "3",
  "rlmm.config.remote.log.metadata.topic.num.partitions": "3",
  "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LOGIN:SASL_PLAINTEXT",
  "sasl.enabled.mechanisms": "SCRAM-SHA-256",
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS;User:resident",
};
const MECHANISM = "SCRAM-SHA-256";
const PASSWORD = "a secret of the test";
const QUOTA_BYTES = 50_000_000;
const VALUES = ["plain", "committed"];

interface Login {
  readonly mechanism: typeof MECHANISM;
  readonly username: string;
  readonly password: string;
}

export function loginOf(username: string): Login {
  return { mechanism: MECHANISM, username, password: PASSWORD };
}

async function succeed(
  call: Promise<readonly { readonly error?: Error | undefined }[]>,
): Promise<void> {
  for (const { error } of await call) if (error !== undefined) throw error;
}

function setPassword(admin: Admin, user: string): Promise<void> {
  return succeed(
    admin.alterUserScramCredentials([{ user, mechanism: MECHANISM, password: PASSWORD }]),
  );
}

/** Creates the resident user, the journal, and default quotas, for which the brokers measure each client and address. */
export async function prepareForJobs(admin: Admin): Promise<void> {
  await setPassword(admin, RESIDENT);
  await admin.createTopic({ name: JOURNAL, partitions: 1 });
  const resource = { resourceType: "topic", resourceName: JOURNAL } as const;
  await succeed(admin.createAcls([{ ...resource, principal: "User:*", operation: "all" }]));
  const quotas = {
    consumer_byte_rate: QUOTA_BYTES,
    request_percentage: 1000,
    controller_mutation_rate: 1000,
  };
  await succeed(
    admin.alterClientQuotas([
      { entity: { "client-id": null }, quotas },
      { entity: { ip: null }, quotas: { connection_creation_rate: 1000 } },
    ]),
  );
}

export async function createJob(admin: Admin, name: string): Promise<void> {
  await setPassword(admin, name);
  const rule = {
    resourceName: name,
    patternType: "prefixed",
    principal: `User:${name}`,
    operation: "all",
  } as const;
  const types = ["topic", "group", "transactionalId"] as const;
  await succeed(admin.createAcls(types.map((resourceType) => ({ ...rule, resourceType }))));
  await succeed(
    admin.alterClientQuotas([
      { entity: { user: name }, quotas: { producer_byte_rate: QUOTA_BYTES } },
    ]),
  );
  await admin.alterConfigs(
    { type: "group", name: `${name}-share` },
    { "share.auto.offset.reset": "earliest", "share.isolation.level": "read_committed" },
  );
  await admin.createTopic({ name, partitions: 1 });
}

/** Writes with and without transactions, and checks what each kind of group reads. */
export async function runJob(kafka: Kafka, name: string): Promise<void> {
  const producer = kafka.producer();
  await producer.send(name, { value: "plain" });
  await producer.send(JOURNAL, { value: "a job has run" });
  await producer.close();
  const aborted = kafka.transaction(name, async (transaction) => {
    await transaction.send(name, { value: "aborted" });
    throw new Error("the job changed its mind");
  });
  await assert.rejects(aborted, /changed its mind/);
  const journal = kafka.consume(JOURNAL, {
    group: `${name}-journal`,
    from: { last: 1 },
    commit: "manual",
  });
  await kafka.transaction(name, async (transaction) => {
    assert.notEqual((await journal.poll(30_000)).length, 0);
    await transaction.send(name, { value: "committed" });
    await transaction.commitOffsets(journal);
  });
  await journal.close();
  const readers = [
    kafka.consume(name, { group: name }),
    kafka.consume(name, { group: `${name}-classic`, groupProtocol: "classic" }),
    kafka.share(name, { group: `${name}-share`, deadLetter: false }),
  ];
  await Promise.all(
    readers.map(async (reader) => {
      const values: string[] = [];
      for await (const { value } of reader) if (values.push(String(value)) === VALUES.length) break;
      await reader.close();
      assert.deepEqual(values, VALUES, name);
    }),
  );
}

/** Deletes only what never expires in Kafka. Consumer groups, producers and transactional ids are left behind. */
export async function deleteJob(admin: Admin, name: string): Promise<void> {
  await admin.deleteGroup(`${name}-share`);
  await admin.alterConfigs(
    { type: "group", name: `${name}-share` },
    { "share.auto.offset.reset": null, "share.isolation.level": null },
  );
  await admin.deleteTopic(name);
  await succeed(admin.deleteAcls([{ principal: `User:${name}` }]));
  await succeed(
    admin.alterClientQuotas([{ entity: { user: name }, quotas: { producer_byte_rate: null } }]),
  );
  await succeed(
    admin.alterUserScramCredentials([{ user: name, mechanism: MECHANISM, password: null }]),
  );
}

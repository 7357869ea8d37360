/** Where each data file of the tests comes from. Patterns are globs from the root of the clone. */

import { join } from "node:path";
import { must, root } from "../interop/cache.ts";
import { recordAwkwardTopics } from "./awkward-topics.ts";
import { makeDataDirectory } from "./data-directory.ts";
import { recordDynamicConfigs } from "./dynamic-configs.ts";
import { runJava, type JavaProgram } from "./java-programs.ts";

const RECORDING_TIMEOUT_MS = 3_600_000;
const GOLDEN_SEED = "1";
const fixtures = join(root, "test", "fixtures");

export interface KafkaFixture {
  readonly files: string;
  /** Replaces the files. `scratch` is an empty folder. */
  readonly make: (scratch: string) => Promise<void>;
}

function writtenBy(program: JavaProgram, file: string): KafkaFixture {
  return { files: file, make: () => runJava(program, [join(root, file)]) };
}

function recordedBy(interopPart: string, files: string): KafkaFixture {
  const args = [join(root, "test", "interop", "run.ts"), "--record", interopPart];
  return { files, make: () => must(process.execPath, args, { timeoutMs: RECORDING_TIMEOUT_MS }) };
}

/** The files that come from Apache Kafka, by their name in `npm run task -- kafka-fixtures`. */
export const kafkaFixtures: Readonly<Record<string, KafkaFixture>> = {
  golden: {
    files: "test/fixtures/golden/{headers,requests,responses,records,record-batches}.jsonl.gz",
    make: () => runJava("Corpus", [join(fixtures, "golden"), GOLDEN_SEED, "--keep-batches"]),
  },
  "config-definitions": {
    files: "test/fixtures/config/{broker,topic,group,client-metrics,quota}-configs.json",
    make: () => runJava("ConfigDefinitions", [join(fixtures, "config")]),
  },
  "static-configs": writtenBy("StaticConfigs", "test/fixtures/config/static-configs.json"),
  "dynamic-configs": {
    files: "test/fixtures/config/dynamic-configs.json",
    make: (scratch) => recordDynamicConfigs(join(fixtures, "config"), scratch),
  },
  assignments: writtenBy("Assignments", "test/fixtures/assignments/assignments.json"),
  streams: writtenBy("StreamsResults", "test/streams/reference/reference-sample.jsonl"),
  "data-directory": {
    files: "test/fixtures/data-directory/data-directory.{json,tar.gz}",
    make: (scratch) => makeDataDirectory(join(fixtures, "data-directory"), scratch),
  },
  "awkward-topics": {
    files: "test/awkward-topics/recording.json.gz",
    make: recordAwkwardTopics,
  },
  "batch-readers": recordedBy("batch-readers", "test/records/java-verdicts.txt"),
  "key-stores": recordedBy("key-stores", "test/fixtures/key-stores/{kafka,java-names}.txt"),
  "refused-logins": recordedBy("refused-logins", "test/security/outcomes.json"),
  authorization: recordedBy("authorization", "test/recordings/authorization/answers.txt"),
  differential: recordedBy("differential", "test/recordings/differential/answers/*.txt"),
};

/** The files that do not come from Apache Kafka, by their origin. */
export const otherOrigins: Readonly<Record<string, readonly string[]>> = {
  "Moldau's stored formats, which later versions must still read": [
    "test/fixtures/*/{format,commit,version}-*",
    "test/fixtures/*/{format,commit}-*/**",
    "test/fixtures/backup/*.txt",
    "test/fixtures/{inventory-basis,inventory-snapshots,quorum-checkpoint-last-change}.txt",
    "test/fixtures/capture/note-1.txt",
    "test/fixtures/outbox/worker-rows.sql",
    "test/fixtures/registry/earlier-topic.json",
  ],
  "the private fields that Moldau adds to messages": ["test/fixtures/private-fields.jsonl"],
  "keytool and OpenSSL, run by make.sh": ["test/fixtures/key-stores/*.{crt,key,pem,p12,jks,jceks}"],
  "npm run fuzz -- scenarios --save-hints": ["test/scenarios/hints.json"],
  "written for this project": [
    "test/fixtures/config/server.properties",
    "test/recordings/differential/known-differences.yaml",
  ],
};

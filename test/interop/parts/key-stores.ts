import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { getCiphers } from "node:tls";
import { subjectOf } from "../../../src/common/core/distinguished-name.ts";
import { makeAuthority } from "../../../src/common/platform/node/certificates.fixture.ts";
import { cipherOptions } from "../../../src/common/security/cipher-suites.ts";
import { KAFKA_FILE, storeCases } from "../../real-time/security/key-store-cases.fixture.ts";
import { generatedSubjects, NAMES_FILE } from "../../real-time/security/subjects.fixture.ts";
import { here, javaToolsClassPath } from "../cache.ts";
import { QUICK_JVM } from "../jvm.ts";
import type { PartWithOwnBrokers } from "../part.ts";
import { run } from "../processes.ts";
import { confirmRecording } from "../recording.ts";

const name = "key-stores";
const SUBJECTS = 5000;
const RECORDED_SUBJECTS = 100;

async function askJava(questions: readonly (readonly string[])[]): Promise<string[]> {
  const args = [
    ...QUICK_JVM,
    "-cp",
    await javaToolsClassPath(),
    join(here, "java", "KeyStores.java"),
  ];
  const input = questions.map((fields) => `${fields.join("\t")}\n`).join("");
  const { stdout, stderr } = await run("java", args, { input });
  const answers = stdout.split("\n").slice(0, -1);
  assert.equal(answers.length, questions.length, stderr);
  return answers;
}

export const keyStoresPart: PartWithOwnBrokers = {
  name,
  about: "keystores, names in certificates and cipher suites, compared with Kafka's classes",
  ownBrokers: true,
  async run(context) {
    const subjects = await generatedSubjects(SUBJECTS);
    const [suites = "", ...answers] = await askJava([
      ["suites"],
      ...[...storeCases.values()].map((settings) => ["store", ...Object.entries(settings).flat()]),
      ...subjects.map((subject) => ["name", subject.toString("hex")]),
    ]);
    const outcomes = [...storeCases.keys()].map((title, index) => `${title}: ${answers[index]}\n`);
    await confirmRecording(context, name, KAFKA_FILE, outcomes.join(""));

    const names = answers.slice(storeCases.size).map((hex) => Buffer.from(hex, "hex").toString());
    const lines = subjects.map(
      (subject, i) => `${subject.toString("hex")}\t${JSON.stringify(names[i])}\n`,
    );
    await confirmRecording(context, name, NAMES_FILE, lines.slice(0, RECORDED_SUBJECTS).join(""));
    await context.report.test(name, `${SUBJECTS} subjects have Java's names`, async () => {
      const authority = makeAuthority("Authority");
      for (const [index, subject] of subjects.entries()) {
        const { raw } = new X509Certificate(authority.issue({ commonName: "ada", subject }).cert);
        assert.equal(subjectOf(raw), names[index]);
      }
    });
    await context.report.test(name, "each cipher suite of Java has a name in OpenSSL", async () => {
      const { ciphers = "" } = cipherOptions({ suites: suites.split(","), protocols: [] });
      const unknown = ciphers.split(":").filter((one) => !getCiphers().includes(one.toLowerCase()));
      assert.deepEqual(
        unknown.filter((one) => !one.includes("DSS")),
        [],
      );
    });
  },
};

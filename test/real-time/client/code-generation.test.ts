import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

test("Avro and Protobuf work where code generation is forbidden", async () => {
  const fixture = new URL("../../../src/common/schemas/odd-names.fixture.ts", import.meta.url);
  const program = `import(${JSON.stringify(fixture)}).then(({ checkOddNames }) => checkOddNames())`;
  await promisify(execFile)(process.execPath, [
    "--disallow-code-generation-from-strings",
    "--eval",
    program,
  ]);
});

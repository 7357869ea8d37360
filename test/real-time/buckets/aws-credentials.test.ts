import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { inspect } from "node:util";
import {
  RENEW_BEFORE_MS,
  RENEW_TIMEOUT_MS,
} from "../../../src/common/platform/node/buckets/aws-credentials.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import type { ObjectStore } from "../../../src/common/platform/object-store.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import {
  type Answer,
  answer,
  type MockAws,
  mockAws,
  mockWithTls,
  refusal,
  setVariables,
} from "./mock-aws.fixture.ts";

const HOUR_MS = 3_600_000;
const NO_KEYS = { credentials: undefined };
const KEYS = { AWS_ACCESS_KEY_ID: "static", AWS_SECRET_ACCESS_KEY: "dummy" };
const scratch = scratchFolder();
after(() => scratch.remove());
const tokenFile = join(scratch.path, "token");

function expiration({ time }: MockAws): string {
  return new Date(time.nowMs() + HOUR_MS).toISOString();
}

function roleKeys(aws: MockAws, id: string): Answer {
  return answer(
    200,
    JSON.stringify({
      AccessKeyId: id,
      SecretAccessKey: "dummy",
      Token: "session",
      Expiration: expiration(aws),
    }),
  );
}

/** The provider for instances reads its address from the process. */
function actAsInstance(t: TestContext, { url }: MockAws): void {
  setVariables(t, { AWS_EC2_METADATA_SERVICE_ENDPOINT: url });
}

/** The key id and the session token with which the store signs now. */
async function signer(aws: MockAws, store: ObjectStore): Promise<string> {
  await store.get("a");
  const { authorization = "", "x-amz-security-token": token = "" } = aws.received.at(-1)!.headers;
  return `${/Credential=(\w+)/.exec(authorization)?.[1]} ${String(token)}`.trim();
}

test("keys in the environment precede a role, also from a file saved on Windows", async (t) => {
  const aws = await mockAws(t);
  const env = {
    "\ufeffAWS_ACCESS_KEY_ID": "static\r",
    AWS_SECRET_ACCESS_KEY: "dummy\r",
    AWS_SESSION_TOKEN: "session\r",
    AWS_CONTAINER_CREDENTIALS_FULL_URI: aws.url,
  };
  assert.equal(await signer(aws, aws.open(NO_KEYS, env)), "static session");
  assert.equal(await signer(aws, aws.open({ credentials: "any" }, KEYS)), "static");
});

test("the instance is asked only if the location says so and the environment allows it", async (t) => {
  const aws = await mockAws(t);
  actAsInstance(t, aws);
  for (const store of [
    aws.open(NO_KEYS),
    aws.open({ credentials: "role" }, { AWS_EC2_METADATA_DISABLED: "true" }),
  ]) {
    await assert.rejects(store.get("a"), { kind: "denied", remedy: /AWS_ACCESS_KEY_ID/ });
  }
  aws.planned.push(answer(200, "imds"), answer(200, "brokers\n"), roleKeys(aws, "instance"));
  assert.equal(await signer(aws, aws.open({ credentials: "role" }, KEYS)), "instance session");
  assert.deepEqual(
    aws.received.map(({ line, headers }) => [line, headers["x-aws-ec2-metadata-token"]]),
    [
      ["PUT /latest/api/token", undefined],
      ["GET /latest/meta-data/iam/security-credentials/", "imds"],
      ["GET /latest/meta-data/iam/security-credentials/brokers", "imds"],
      ["GET /b/a", undefined],
    ],
  );
});

test("a web identity is read again for each renewal, and STS may have the CA of AWS_CA_BUNDLE", async (t) => {
  const { aws, AWS_CA_BUNDLE } = await mockWithTls(t);
  const store = aws.open(NO_KEYS, {
    AWS_CA_BUNDLE,
    AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
    AWS_ROLE_ARN: "arn:aws:iam::1:role/r",
  });
  for (const id of ["first", "second"]) {
    writeFileSync(tokenFile, `${id}\n`);
    const keys = `<AccessKeyId>${id}</AccessKeyId><SecretAccessKey>dummy</SecretAccessKey><SessionToken>session</SessionToken>`;
    aws.planned.push(
      answer(
        200,
        `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>${keys}<Expiration>${expiration(aws)}</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
      ),
    );
    assert.equal(await signer(aws, store), `${id} session`);
    assert.deepEqual(Object.fromEntries(new URLSearchParams(String(aws.received.at(-2)?.body))), {
      Action: "AssumeRoleWithWebIdentity",
      Version: "2011-06-15",
      RoleArn: "arn:aws:iam::1:role/r",
      RoleSessionName: "moldau",
      WebIdentityToken: id,
    });
    await aws.time.advance(HOUR_MS);
  }
});

test("the keys of a container are shared, renewed in the background, and dropped if refused", async (t) => {
  const [aws, agent] = [await mockAws(t), await mockAws(t)];
  writeFileSync(tokenFile, "pod");
  const store = aws.open(NO_KEYS, {
    AWS_CONTAINER_CREDENTIALS_FULL_URI: `${agent.url}/keys`,
    AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: tokenFile,
  });
  agent.planned.push(roleKeys(aws, "first"));
  await Promise.all([store.get("a"), store.get("a")]);
  await aws.time.advance(HOUR_MS - RENEW_BEFORE_MS);
  const hanging = new Promise<void>((resolve) =>
    agent.planned.push((response) => response.write("{", () => resolve())),
  );
  assert.equal(await signer(aws, store), "first session");
  await hanging;
  await aws.time.advance(RENEW_TIMEOUT_MS);
  assert.equal(await signer(aws, store), "first session");
  await aws.time.advance(RENEW_BEFORE_MS / 2);
  agent.planned.push(roleKeys(aws, "second"), roleKeys(aws, "third"));
  assert.equal(await signer(aws, store), "first session");
  await eventually(
    nodeClock,
    "the keys are renewed",
    async () => (await signer(aws, store)) === "second session",
  );
  aws.planned.push(refusal(400, "ExpiredToken"));
  assert.equal(await signer(aws, store), "third session");
  assert.deepEqual(
    agent.received.map(({ headers }) => headers.authorization),
    ["pod", "pod", "pod", "pod"],
  );
});

for (const [status, body] of [
  [200, "dummy"],
  [200, '{"SecretAccessKey":"dummy"}'],
  [200, "<SecretAccessKey>dummy</dummy"],
  [
    403,
    "<ErrorResponse><Error><Code>AccessDenied</Code><Message>dummy</Message></Error></ErrorResponse>",
  ],
] as const) {
  test(`no kind of role quotes the answer ${body}`, async (t) => {
    const aws = await mockAws(t, answer(status, body));
    actAsInstance(t, aws);
    writeFileSync(tokenFile, "dummy");
    for (const env of [
      { AWS_CONTAINER_CREDENTIALS_FULL_URI: aws.url },
      { AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile },
      {},
    ]) {
      const reading = aws.open({ credentials: "role" }, env).get("a");
      await assert.rejects(reading, /the AWS role gives no keys/);
      await assert.rejects(reading, (thrown) => !inspect(thrown).includes("dummy"));
      assert.notEqual(aws.received.splice(0).length, 0);
    }
  });
}

test("an instance is asked neither at another address than the given one, nor without a token", async (t) => {
  const [aws, other] = [await mockAws(t, answer(404)), await mockAws(t)];
  actAsInstance(t, aws);
  await assert.rejects(other.open({ credentials: "role" }).get("a"), /does not see AWS_EC2/);
  assert.equal(aws.received.length, 0);
  await assert.rejects(aws.open({ credentials: "role" }).get("a"), /no token for IMDSv2/);
  assert.ok(aws.received.every(({ line }) => line === "PUT /latest/api/token"));
});

test("an agent at an address that is not known to be local needs TLS", async (t) => {
  const aws = await mockAws(t);
  // Another spelling of the mock's address.
  const env = {
    AWS_CONTAINER_CREDENTIALS_FULL_URI: aws.url.replace("127.0.0.1", "[::ffff:127.0.0.1]"),
  };
  await assert.rejects(aws.open(NO_KEYS, env).get("a"), /HTTPS/);
  assert.equal(aws.received.length, 0);
});

test("an agent that stops halfway through its answer is asked again", async (t) => {
  const aws = await mockAws(t);
  aws.planned.push(
    (response) => response.write("{", () => void aws.time.advance(RENEW_TIMEOUT_MS)),
    roleKeys(aws, "second"),
  );
  const store = aws.open(NO_KEYS, { AWS_CONTAINER_CREDENTIALS_FULL_URI: aws.url });
  assert.equal(await signer(aws, store), "second session");
});

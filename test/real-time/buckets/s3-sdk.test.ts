/** These tests only let the SDK build requests, and send none of them. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { S3Location } from "../../../src/common/core/bucket-location.ts";
import {
  DEFAULT_REGION,
  type Environment,
  withEnvironment,
} from "../../../src/common/platform/node/buckets/aws-environment.ts";
import type { SignedRequest } from "../../../src/common/platform/node/buckets/s3-connections.ts";
import { newSdk, type SendOptions } from "../../../src/common/platform/node/buckets/s3-sdk.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { mockAws, setVariables } from "./mock-aws.fixture.ts";
import { DUMMY_KEYS } from "./s3-servers.fixture.ts";

/** The request that would upload the object `a`. */
async function uploadRequest(
  changes: Partial<S3Location> = {},
  env: Environment = {},
): Promise<SignedRequest> {
  const location = withEnvironment({ kind: "s3", bucket: "logs", prefix: "", ...changes }, env);
  const region = location.region ?? DEFAULT_REGION;
  const s3 = newSdk(location, { region, credentials: DUMMY_KEYS, nowMs: () => 0 });
  const requests: SignedRequest[] = [];
  const options: SendOptions = {
    async exchange(request) {
      requests.push(request);
      return { status: 200, headers: {}, body: Buffer.alloc(0) };
    },
  };
  await s3.putObject({ Bucket: location.bucket, Key: "a", Body: Buffer.of(1) }, options);
  assert.equal(requests.length, 1);
  return requests[0]!;
}

test("the address of a bucket follows from its location, and then from the environment", async () => {
  const own = "https://s3.example.com";
  const cases: [Partial<S3Location>, Environment, string][] = [
    [{}, { AWS_REGION: "" }, "https://logs.s3.us-east-1.amazonaws.com/"],
    [{}, { AWS_DEFAULT_REGION: "cn-north-1" }, "https://logs.s3.cn-north-1.amazonaws.com.cn/"],
    [{ region: "eusc-de-east-1" }, {}, "https://logs.s3.eusc-de-east-1.amazonaws.eu/"],
    [{ region: "us-isob-east-1" }, {}, "https://logs.s3.us-isob-east-1.sc2s.sgov.gov/"],
    [
      { bucket: "a.b", region: "eu-west-1" },
      { AWS_REGION: "other" },
      "https://s3.eu-west-1.amazonaws.com/a.b/",
    ],
    [{}, { AWS_ENDPOINT_URL_S3: `${own}/v1/`, AWS_ENDPOINT_URL: own }, `${own}/v1/logs/`],
    [{ pathStyle: false }, { AWS_ENDPOINT_URL: own }, "https://logs.s3.example.com/"],
    [
      { pathStyle: false, bucket: "a.b", endpoint: "http://s3.example.com" },
      {},
      "http://s3.example.com/a.b/",
    ],
    [
      { pathStyle: false, endpoint: "http://[::1]:9000" },
      { AWS_ENDPOINT_URL: own },
      "http://[::1]:9000/logs/",
    ],
  ];
  for (const [changes, env, expected] of cases) {
    const { url } = await uploadRequest(changes, env);
    assert.equal(url.origin + url.pathname, `${expected}a`);
  }
});

test("the user's ~/.aws/config changes no request, and the instance is not asked", async (t) => {
  const instance = await mockAws(t);
  const scratch = scratchFolder();
  t.after(() => scratch.remove());
  const AWS_CONFIG_FILE = join(scratch.path, "config");
  writeFileSync(
    AWS_CONFIG_FILE,
    `[default]
defaults_mode = auto
endpoint_url = ${instance.url}
region = eu-west-1
use_fips_endpoint = true
use_dualstack_endpoint = true
request_checksum_calculation = when_supported
max_attempts = 9
`,
  );
  setVariables(t, {
    AWS_CONFIG_FILE,
    AWS_PROFILE: "default",
    AWS_EC2_METADATA_SERVICE_ENDPOINT: instance.url,
  });
  const { url, headers } = await uploadRequest();
  assert.equal(url.origin, "https://logs.s3.us-east-1.amazonaws.com");
  assert.equal(headers["amz-sdk-request"], "attempt=1; max=1");
  assert.doesNotMatch(Object.keys(headers).join(), /checksum/);
  assert.deepEqual(instance.received, []);
});

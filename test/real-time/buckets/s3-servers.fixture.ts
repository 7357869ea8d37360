/** Installs and starts servers that speak S3, on loopback and with dummy keys. */
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import type { S3Location } from "../../../src/common/core/bucket-location.ts";
import { messageOf } from "../../../src/common/core/errors.ts";
import { S3Client, type S3Request } from "../../../src/common/platform/node/buckets/s3-client.ts";
import type { Credential } from "../../../src/common/platform/node/certificates.fixture.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { reservePorts } from "../ports.fixture.ts";

const root = join(import.meta.dirname, "../../..");
export const BUCKET = "moldau";
const OUTPUT_LENGTH_MAX = 4000;
export const DUMMY_KEYS = { accessKeyId: "dummy-key-id", secretAccessKey: "dummy/secret+key" };

export interface S3Server extends AsyncDisposable {
  readonly pid: number;
  /** The variables with which a process reaches the empty bucket `s3://moldau`. */
  readonly env: Readonly<Record<string, string>>;
  /** A prefix of that bucket, such as `one/`, with the endpoint and the keys. */
  location(prefix: string): S3Location;
  /** Calls the SDK with the keys of the server. */
  request<Output>(ask: S3Request<Output, Output>["ask"]): Promise<Output>;
}

interface Launch {
  readonly program: string;
  readonly condaPackage: string;
  readonly port: number;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Set if the server uses TLS. */
  readonly trust?: { readonly AWS_CA_BUNDLE: string };
  readonly hasObjectLock?: true;
  readonly files?: Readonly<Record<string, string>>;
}

export async function startSeaweedFs(): Promise<S3Server> {
  const services = ["master", "volume", "filer", "s3"];
  const ports = await reservePorts(
    services.flatMap((name) => [`${name}.port`, `${name}.port.grpc`]),
  );
  const credentials = [
    { accessKey: DUMMY_KEYS.accessKeyId, secretKey: DUMMY_KEYS.secretAccessKey },
  ];
  const identities = [{ name: "test", credentials, actions: ["Admin", "Read", "Write", "List"] }];
  return start({
    program: "weed",
    condaPackage: "seaweedfs=4.18",
    port: ports["s3.port"]!,
    files: { "keys.json": JSON.stringify({ identities }) },
    args: [
      "-logtostderr",
      "server",
      "-dir=data",
      "-s3",
      "-s3.config=keys.json",
      "-s3.port.iceberg=0",
      "-ip=127.0.0.1",
      "-ip.bind=127.0.0.1",
      "-master.telemetry=false",
      "-master.peers=none",
      "-filer.localSocket=filer.sock",
      "-s3.localSocket=s3.sock",
      "-volume.max=100",
      ...Object.entries(ports).map(([flag, port]) => `-${flag}=${port}`),
    ],
  });
}

/** Starts MinIO with TLS, the KMS key `test-key`, and a bucket with versioning and Object Lock. */
export async function startMinio({
  credential,
  AWS_CA_BUNDLE,
}: {
  readonly credential: Credential;
  readonly AWS_CA_BUNDLE: string;
}): Promise<S3Server> {
  const { port } = await reservePorts(["port"]);
  return start({
    program: "minio",
    condaPackage: "minio-server",
    port,
    args: ["server", "data", "--address", `127.0.0.1:${port}`, "--certs-dir", "."],
    files: { "public.crt": credential.cert, "private.key": credential.key },
    trust: { AWS_CA_BUNDLE },
    hasObjectLock: true,
    env: {
      MINIO_KMS_SECRET_KEY: `test-key:${Buffer.alloc(32).toString("base64")}`,
      MINIO_ROOT_USER: DUMMY_KEYS.accessKeyId,
      MINIO_ROOT_PASSWORD: DUMMY_KEYS.secretAccessKey,
      MINIO_UPDATE: "off",
      MINIO_BROWSER: "off",
    },
  });
}

async function start(launch: Launch): Promise<S3Server> {
  const { program, condaPackage, port, args, env, trust, files = {} } = launch;
  await promisify(execFile)("bash", [
    join(root, ".ci/install-programs"),
    `${program}=conda-forge::${condaPackage}`,
  ]);
  const folder = await mkdtemp(join(tmpdir(), `moldau-${program}-`));
  await mkdir(join(folder, "data"));
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  const PATH = [process.env["PATH"], join(root, ".cache/programs/bin")].join(delimiter);
  const child = spawn(program, args, {
    cwd: folder,
    env: { ...env, PATH, HOME: folder, TMPDIR: folder },
  });
  const closed = once(child, "close");
  const kill = (): void => void child.kill("SIGKILL");
  process.on("exit", kill);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on(
      "data",
      (text: Buffer) => (output = (output + text.toString()).slice(-OUTPUT_LENGTH_MAX)),
    );
  }
  const endpoint = `${trust === undefined ? "http" : "https"}://127.0.0.1:${port}`;
  const location = (prefix: string): S3Location => ({
    kind: "s3",
    bucket: BUCKET,
    prefix,
    endpoint,
    credentials: DUMMY_KEYS,
  });
  const client = new S3Client(location(""), trust ?? {}, nodeClock);
  const call = { what: `ask ${program}`, signal: new AbortController().signal };
  const server: S3Server = {
    pid: child.pid!,
    env: {
      ...trust,
      AWS_ENDPOINT_URL_S3: endpoint,
      AWS_REGION: "us-east-1",
      AWS_SESSION_TOKEN: "",
      AWS_ACCESS_KEY_ID: DUMMY_KEYS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: DUMMY_KEYS.secretAccessKey,
    },
    location,
    request: (ask) => client.send(call, { ask, read: (_, output) => output }),
    async [Symbol.asyncDispose]() {
      client.close();
      process.off("exit", kill);
      kill();
      await closed;
      await rm(folder, { recursive: true, force: true });
    },
  };
  try {
    await prepareBucket(server, launch, () => child.exitCode === null);
  } catch (cause) {
    await server[Symbol.asyncDispose]();
    throw new Error(`${program} did not start:\n${output}`, { cause });
  }
  return server;
}

/** SeaweedFS accepts one upload, and holds the next for about 13 seconds while its master warms up. */
async function prepareBucket(
  server: S3Server,
  { hasObjectLock }: Launch,
  isRunning: () => boolean,
): Promise<void> {
  const bucket = { Bucket: BUCKET, ObjectLockEnabledForBucket: hasObjectLock };
  const object = { Bucket: BUCKET, Key: "ready" };
  const upload = { ...object, Body: Buffer.alloc(70_000) };
  const steps: [string, S3Request<unknown, unknown>["ask"]][] = [
    ["the bucket", (s3, sending) => s3.createBucket(bucket, sending)],
    ["an upload", (s3, sending) => s3.putObject(upload, sending)],
    ["another upload", (s3, sending) => s3.putObject(upload, sending)],
    ["a deletion", (s3, sending) => s3.deleteObject(object, sending)],
  ];
  for (const [name, request] of steps) {
    await eventually(nodeClock, `the server accepts ${name}`, () => {
      if (!isRunning()) throw new Error("it has ended");
      return server.request(request).catch((thrown: unknown) => assert.fail(messageOf(thrown)));
    });
  }
}

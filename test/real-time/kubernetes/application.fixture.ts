import { IMAGE } from "../docker/built-image.fixture.ts";

/** The pod `shop`, with the CA certificate and the password of the user shop. It is ready when port 8000 answers. */
export function applicationPod(cluster: string, command: readonly string[]): object {
  const container = {
    name: "shop",
    image: IMAGE,
    imagePullPolicy: "Never",
    command,
    readinessProbe: { httpGet: { path: "/", port: 8000 }, periodSeconds: 2, timeoutSeconds: 10 },
    securityContext: {
      readOnlyRootFilesystem: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ["ALL"] },
    },
    volumeMounts: ["tls", "passwords"].map((name) => ({ name, mountPath: `/${name}` })),
  };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "shop" },
    spec: {
      securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
      containers: [container],
      volumes: Object.entries({ tls: "ca.crt", passwords: "shop" }).map(([name, key]) => ({
        name,
        secret: { secretName: `${cluster}-${name}`, items: [{ key, path: key }] },
      })),
    },
  };
}

/** The result of sending the record whose value is `number`. */
export interface Write {
  readonly number: number;
  readonly waitedMs: number;
  readonly error?: string;
}

/** Sends ten records a second with the client's defaults, and prints each {@link Write}. Port 8000 has their count. */
export const WRITER = [
  "node",
  "--input-type=module",
  "--eval",
  `import { readFileSync } from "node:fs";
  import { createServer } from "node:http";
  import { connect } from "/opt/moldau/dist/client/index.js";
  const kafka = await connect("kafka:9092", {
    tls: { ca: readFileSync("/tls/ca.crt", "utf8") },
    sasl: { mechanism: "SCRAM-SHA-512", username: "shop", password: readFileSync("/passwords/shop", "utf8") },
  });
  const producer = kafka.producer();
  let count = 0;
  setInterval(async () => {
    const [number, startMs] = [count++, Date.now()];
    const record = { key: String(number), value: String(number) };
    const error = await producer.send("orders", record).then(() => undefined, String);
    console.log(JSON.stringify({ number, waitedMs: Date.now() - startMs, error }));
  }, 100);
  createServer((_, response) => response.end(String(count))).listen(8000);`,
];

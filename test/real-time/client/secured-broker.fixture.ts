import { connect } from "../../../src/libraries/client/connect.ts";
import type { Clock } from "../../../src/common/platform/clock.ts";
import { nodeHostPlatform } from "../../../src/common/platform/node/host-platform.ts";
import { nodePlatform } from "../../../src/common/platform/node/platform.ts";
import type { Platform } from "../../../src/common/platform/platform.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import {
  addressesOf,
  createScramUsers,
  prepareSecured,
  type PreparedBroker,
} from "../../client/secured-settings.fixture.ts";
import {
  readSecuredTarget,
  sessionMs,
  type SecuredTarget,
} from "../../client/secured-target.fixture.ts";
import { targetSettings } from "../../client/target.fixture.ts";
import { startRealNode } from "./real-target.fixture.ts";

/** So long that no session ends by itself during a test. Tests end one with {@link SecuredBroker.pass}. */
const LONG_SESSION_MS = 600_000;
const DAY_MS = 24 * 3_600_000;

/** Time that a test skips must not fence the broker or close an idle connection. */
const IN_PROCESS = [
  `broker.session.timeout.ms=${DAY_MS}`,
  `connections.max.idle.ms=${DAY_MS}`,
  "connection.failed.authentication.delay.ms=0",
];

/** A broker with a listener for each way to connect, over real sockets. */
export interface SecuredBroker extends SecuredTarget {
  /** For clients. Its clock is the broker's. */
  readonly platform: Platform;
  /** How long the sessions of the renewing listeners last. */
  readonly sessionMs: number;
  /** Lets so much time pass for the broker and its clients. Call it while no request is in flight. */
  pass(durationMs: number): Promise<void>;
  close(): Promise<void>;
}

/** Uses the broker of `npm run task -- interop client-security` if there is one, or starts Moldau in this process. */
export async function startSecuredBroker(): Promise<SecuredBroker> {
  const given = readSecuredTarget();
  if (given === undefined) return await startMoldau();
  return {
    ...given,
    platform: nodePlatform,
    sessionMs,
    pass: (durationMs) => sleep(nodePlatform.clock, durationMs),
    close: () => Promise.resolve(),
  };
}

async function startMoldau(): Promise<SecuredBroker> {
  const machine = nodePlatform.clock;
  let skippedMs = 0;
  const clock: Clock = {
    nowMs: () => machine.nowMs() + skippedMs,
    monotonicMs: () => machine.monotonicMs() + skippedMs,
    setTimer: (delayMs, fire) => machine.setTimer(delayMs, fire),
    defer: (fire) => machine.defer(fire),
  };
  const platform = { ...nodeHostPlatform, clock };
  let prepared!: PreparedBroker;
  const { node, close } = await startRealNode((folder) => {
    prepared = prepareSecured(folder, { product: "moldau", ports: {}, sessionMs: LONG_SESSION_MS });
    const own = Object.entries(prepared.settings).map(([name, value]) => `${name}=${value}`);
    return [...targetSettings, ...IN_PROCESS, ...own];
  }, platform);
  try {
    const bootstrap = addressesOf(
      (name) => node.listeners.find((one) => one.name === name.toUpperCase())!.port,
    );
    await using kafka = await connect(bootstrap.plaintext);
    await createScramUsers(kafka);
    await eventually(clock, "the broker knows its users", async () => {
      const [alice] = await kafka.admin.describeUserScramCredentials(["alice"]);
      return alice?.value?.length === 2;
    });
    const pass = (durationMs: number): Promise<void> => {
      skippedMs += durationMs;
      return Promise.resolve();
    };
    return { ...prepared.known, bootstrap, platform, sessionMs: LONG_SESSION_MS, pass, close };
  } catch (thrown) {
    await close();
    throw thrown;
  }
}

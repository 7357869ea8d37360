/** The faults that keep the capture from working for a while. They excuse nothing. */
import type { SimRandom } from "../../../../src/common/platform/simulated/random.ts";
import type { StallingProxy } from "../../postgres/stalling-proxy.fixture.ts";
import type { Site } from "./site.fixture.ts";

/** Begins the fault, calls `meanwhile`, and ends the fault. One instance runs before and after it. */
export type Outage = (
  site: Site,
  meanwhile: () => Promise<void>,
  random: SimRandom,
) => Promise<void>;

const ending =
  (signal: "SIGKILL" | "SIGTERM"): Outage =>
  async ({ instances }, meanwhile) => {
    await instances.end(signal);
    await meanwhile();
    if (instances.running.size === 0) instances.start();
  };

const stalling =
  (proxyOf: (site: Site) => StallingProxy): Outage =>
  async (site, meanwhile) => {
    proxyOf(site).stall();
    await meanwhile();
    proxyOf(site).heal();
  };

/** The first instance is frozen until a second one works, and then continues where it was. One of them is killed later. */
const takeover =
  (isHelped: boolean): Outage =>
  async (site, meanwhile, random) => {
    const { instances, database } = site;
    instances.signal("SIGSTOP");
    if (isHelped)
      await database.rows(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'capture'",
      );
    const second = instances.start();
    await site.until("the second instance has taken over", () =>
      /copying|streaming/.test(second.state),
    );
    await site.atMoment(random);
    instances.signal("SIGCONT");
    await meanwhile();
    if (instances.running.size > 1)
      await instances.end("SIGKILL", [random.pick([...instances.running])]);
  };

export const OUTAGES = {
  "the capture runs": (_, meanwhile) => meanwhile(),
  "the capture is killed": ending("SIGKILL"),
  "the capture is stopped": ending("SIGTERM"),
  "the capture is frozen": async ({ instances }, meanwhile) => {
    instances.signal("SIGSTOP");
    await meanwhile();
    instances.signal("SIGCONT");
  },
  "the connections to the database stall": stalling((site) => site.databaseProxy),
  "the connections to the broker stall": stalling((site) => site.broker.proxy),
  "the requests of a killed capture arrive late": async (site, meanwhile) => {
    site.broker.proxy.stall();
    await site.afterCommits(20);
    const release = site.broker.proxy.forget();
    site.broker.proxy.heal();
    await site.instances.end("SIGKILL");
    const next = site.instances.start();
    await site.until("the next instance works", () => /copying|streaming/.test(next.state));
    release();
    await meanwhile();
  },
  "a second instance takes over": takeover(true),
} satisfies Record<string, Outage>;

/** These last until a timeout of half a minute ends them. */
export const LONG_OUTAGES = {
  "the connections to the database are lost silently": (site, meanwhile) => {
    site.databaseProxy.forget();
    return meanwhile();
  },
  "the connections to the broker are lost silently": (site, meanwhile) => {
    site.broker.proxy.forget();
    return meanwhile();
  },
  "a second instance waits for a frozen one": takeover(false),
} satisfies Record<string, Outage>;

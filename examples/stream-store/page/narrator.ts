/** Chooses the caption from the measured state. A caption has no running figure, because screen readers announce each change. */
import type { ShopState } from "../shop-state.ts";
import {
  ageOf,
  areAllBrokersDown,
  gatewayOf,
  isBehind,
  isPaymentsStopped,
  replayResultOf,
  type Moment,
  type Tone,
} from "./moment.ts";
import { plural, whole } from "./words.ts";

/** How long the caption tells of something that has just happened. */
const NEWS_MS = 8000;
/** A new scene must last this long before it replaces the caption. */
const SETTLE_MS = 700;
/** The lag is compared with that of the first of these times ago at which it was clearly different. */
const TREND_MS = [3000, 10_000, 30_000];

export interface Caption {
  readonly scene: string;
  readonly tone: Tone;
  readonly fact: string;
  readonly effect: string;
}

function caption(scene: string, tone: Tone, fact: string, effect: string): Caption {
  return { scene, tone, fact, effect };
}

export class Narrator {
  #shown: Caption | undefined;
  #next: { readonly scene: string; readonly sinceMs: number } | undefined;
  /** The newest event. The next one replaces it, and so does a change of the controls. */
  #news:
    | { readonly tell: (moment: Moment) => Caption | undefined; readonly untilMs: number }
    | undefined;
  #controls = "";
  #onlyBrokerDown: number | undefined;
  /** The last time at which the cluster had not recovered from the loss of several brokers. */
  #outageMs = -Infinity;
  #deadLetters: number | undefined;
  #repeated = 0;
  #lost = 0;
  #isReplaying = false;
  /** The last time at which payments was behind, and its highest lag up to then. */
  #behind = { atMs: -Infinity, lag: 0 };
  #isFalling = false;

  captionAt(moment: Moment): Caption {
    this.#followOutage(moment);
    this.#followNews(moment);
    this.#followLag(moment);
    const wanted = this.#choose(moment);
    if (this.#next?.scene !== wanted.scene)
      this.#next = { scene: wanted.scene, sinceMs: moment.nowMs };
    const isSettled = moment.nowMs - this.#next.sinceMs >= SETTLE_MS;
    // Bad news never waits, so that the caption cannot deny what the figures beside it show.
    if (this.#shown === undefined || isSettled || wanted.tone === "bad") this.#shown = wanted;
    return this.#shown;
  }

  /** Brokers return one after another, so the last one looks as if it alone had been killed. */
  #followOutage(moment: Moment): void {
    const { state, nowMs } = moment;
    const down = state.cluster?.brokers.filter(({ isUp }) => !isUp).length ?? 0;
    const lasts =
      this.#isAfterOutage(moment) && (down > 0 || ageOf(state.cluster, moment) !== undefined);
    if (lasts || down > 1 || areAllBrokersDown(state)) this.#outageMs = nowMs;
  }

  #isAfterOutage({ nowMs }: Moment): boolean {
    return nowMs - this.#outageMs < NEWS_MS;
  }

  #followNews(moment: Moment): void {
    const { state, nowMs } = moment;
    const { check, cluster, replay, stage } = state;
    const down = cluster?.brokers.filter(({ isUp }) => !isUp);
    const controls = [paymentsScene(state)?.scene, stage?.isBlackFriday, down?.length].join();
    if (controls !== this.#controls) this.#news = undefined;
    this.#controls = controls;
    // On a quick machine, a broker is back before its caption could be read.
    const back = down?.length === 0 ? this.#onlyBrokerDown : undefined;
    if (back !== undefined) this.#news = { tell: () => backScene(back), untilMs: nowMs + NEWS_MS };
    this.#onlyBrokerDown =
      down?.length === 1 && !this.#isAfterOutage(moment) ? down[0]?.id : undefined;
    const isReplaying = replay?.isRunning === true;
    if (isReplaying !== this.#isReplaying)
      this.#news = { tell: replayScene, untilMs: isReplaying ? Infinity : nowMs + NEWS_MS };
    this.#isReplaying = isReplaying;
    if (check === null) return;
    if (check.deadLetters > (this.#deadLetters ?? Infinity))
      this.#news = { tell: poisonScene, untilMs: nowMs + NEWS_MS };
    if (check.repeated > this.#repeated) this.#news = { tell: repeatScene, untilMs: Infinity };
    if (check.lost > this.#lost) this.#news = { tell: lossScene, untilMs: Infinity };
    this.#deadLetters = check.deadLetters;
    this.#repeated = check.repeated;
    this.#lost = check.lost;
  }

  #followLag({ state, history, nowMs }: Moment): void {
    const lag = state.services.payments.lag?.records;
    if (lag === undefined || !isBehind(lag, state)) return;
    const earlier = nowMs - this.#behind.atMs < NEWS_MS ? this.#behind.lag : 0;
    this.#behind = { atMs: nowMs, lag: Math.max(lag, earlier) };
    // The lag falls in steps, one for each commit, so a small change is no trend.
    const before = TREND_MS.map(
      (ms) => history.findLast(({ atMs }) => atMs <= nowMs - ms)?.lags.payments ?? lag,
    ).find((old) => Math.abs(lag - old) > (state.ordersPerSecond ?? 0) / 2);
    this.#isFalling = lag < (before ?? lag);
  }

  /** The first scene that applies wins. */
  #choose(moment: Moment): Caption {
    const { state, nowMs } = moment;
    if (!moment.isConnected) {
      return caption(
        "offline",
        "bad",
        "There is no connection to the shop.",
        "These are its last figures.",
      );
    }
    const news = nowMs < (this.#news?.untilMs ?? 0) ? this.#news?.tell(moment) : undefined;
    if (news?.scene === "lost" || news?.scene === "repeated") return news;
    // More traffic raises the lag that counts as behind, so the lag itself must have fallen.
    const hasCaughtUp =
      nowMs - this.#behind.atMs < NEWS_MS &&
      (state.services.payments.lag?.records ?? Infinity) <= this.#behind.lag / 2;
    return (
      brokerScene(moment, this.#isAfterOutage(moment)) ??
      news ??
      paymentsScene(state) ??
      lagScene(state, this.#isFalling) ??
      (this.#isReplaying ? replayScene(moment) : undefined) ??
      poisonScene(moment) ??
      calmScene(state, hasCaughtUp)
    );
  }
}

function lossScene({ state }: Moment): Caption | undefined {
  const lost = state.check?.lost ?? 0;
  if (lost === 0) return undefined;
  return lost === 1
    ? caption("lost", "bad", "An order is lost.", "It is neither paid nor in the log.")
    : caption(
        "lost",
        "bad",
        `${whole(lost)} orders are lost.`,
        "They are neither paid nor in the log.",
      );
}

function repeatScene({ state }: Moment): Caption | undefined {
  const repeated = state.check?.repeated ?? 0;
  if (repeated === 0) return undefined;
  const effect = `The log has more than one for ${plural(repeated, "order")}.`;
  return caption("repeated", "bad", "Payments were repeated.", effect);
}

function backScene(brokerId: number): Caption {
  const fact = `Broker ${brokerId} was killed, and is back.`;
  return caption("broker-back", "good", fact, "The others had copies of its partitions.");
}

function brokerScene(moment: Moment, isAfterOutage: boolean): Caption | undefined {
  const { state } = moment;
  const brokers = state.cluster?.brokers ?? [];
  const keeps = "The shop keeps new orders in its database.";
  if (areAllBrokersDown(state)) {
    const fact = brokers.length === 1 ? "The broker is down." : "All brokers are down.";
    return caption("all-killed", "warn", fact, keeps);
  }
  const [down, ...alsoDown] = brokers.filter(({ isUp }) => !isUp);
  if (down !== undefined && alsoDown.length > 0) {
    return caption(
      "brokers-killed",
      "warn",
      "Several brokers are down.",
      "The shop still accepts orders.",
    );
  }
  if (down !== undefined && isAfterOutage) {
    const effect = "The cluster is recovering from its outage.";
    return caption("recovering", "warn", `Broker ${down.id} is down.`, effect);
  }
  if (down !== undefined) {
    const isLed = state.log?.partitions.every(
      ({ leader }) => leader !== null && leader !== down.id,
    );
    return isLed === true
      ? caption(
          "broker-killed",
          "good",
          `Broker ${down.id} is down.`,
          "The others had copies, and have taken over.",
        )
      : caption(
          "electing",
          "warn",
          `Broker ${down.id} is down.`,
          "Its partitions are getting new leaders.",
        );
  }
  if (ageOf(state.log, moment) !== undefined) {
    return caption(
      "no-answer",
      "warn",
      "The brokers do not answer yet.",
      "The shop still accepts orders.",
    );
  }
  const copying = brokers.find(
    ({ hasFullCopy, replicasBehind }) => !hasFullCopy && replicasBehind > 0,
  );
  if (copying === undefined) return undefined;
  return caption(
    "copying",
    "plain",
    `Broker ${copying.id} is catching up.`,
    "It copies the orders that it has missed.",
  );
}

function replayScene(moment: Moment): Caption | undefined {
  const result = replayResultOf(moment);
  if (result === undefined) {
    if (moment.state.replay?.isRunning !== true) return undefined;
    return caption(
      "replay",
      "plain",
      "Paid orders stay in the log.",
      "A new service reads it from the start.",
    );
  }
  return result.isSameAsLive === true
    ? caption(
        "replayed",
        "good",
        "The replay has counted again.",
        "It got the totals that were live at its start.",
      )
    : caption(
        "replay-differs",
        "bad",
        "The replay got other sales.",
        "The log and the live figures disagree.",
      );
}

function poisonScene({ state: { check } }: Moment): Caption | undefined {
  if (check === null || check.deadLetters === 0) return undefined;
  return check.deadLetters === 1
    ? caption(
        "poison",
        "warn",
        "An order cannot be paid.",
        "It is set aside, and the others go on.",
      )
    : caption(
        "poison",
        "warn",
        "Some orders cannot be paid.",
        "They are set aside, and the others go on.",
      );
}

function paymentsScene(state: ShopState): Caption | undefined {
  const { status } = state.services.payments;
  const waits =
    state.ordersPerSecond === 0
      ? "New orders will wait in the log."
      : "Orders keep coming and wait in the log.";
  if (isPaymentsStopped(state)) {
    const day = state.stage?.isBlackFriday === true ? " on Black Friday" : "";
    return caption("stopped", "warn", `Payments is stopped${day}.`, waits);
  }
  if (status === "restarting")
    return caption("crashed", "warn", "Payments has crashed and restarts.", waits);
  if (status === "starting") {
    return caption(
      "starting",
      "plain",
      "Payments is starting.",
      "The log knows where it must continue.",
    );
  }
  const gateway = gatewayOf(state);
  if (gateway === "down") {
    return caption(
      "gateway-down",
      "warn",
      "The payment gateway is down.",
      "Payments retries, and orders wait in the log.",
    );
  }
  if (gateway !== "slow") return undefined;
  return caption(
    "gateway-slow",
    "warn",
    "The payment gateway is slow.",
    "No other service has to wait for it.",
  );
}

function lagScene(state: ShopState, isFalling: boolean): Caption | undefined {
  const { lag, instances } = state.services.payments;
  if (!isBehind(lag?.records, state)) return undefined;
  if (isFalling) {
    return caption(
      "catching-up",
      "good",
      "Payments is catching up.",
      "It works through the orders in the log.",
    );
  }
  if (state.stage?.isBlackFriday !== true) {
    return caption(
      "behind",
      "warn",
      "Payments is behind.",
      "The orders wait in the log until it is ready.",
    );
  }
  const canGrow = instances.length < (state.log?.partitions.length ?? 0);
  const effect = canGrow ? "Add instances to share the work." : "The log holds the rush.";
  return caption("black-friday-behind", "warn", "Black Friday is too much for payments.", effect);
}

function calmScene(state: ShopState, hasCaughtUp: boolean): Caption {
  const { check, stage, ordersPerSecond } = state;
  if (check === null || check.isChecking) {
    return caption(
      "checking",
      "plain",
      "The shop is open.",
      "It is checking where its orders are.",
    );
  }
  if (check.placed === 0)
    return caption("empty", "plain", "The log is empty.", "Place the first order.");
  if (hasCaughtUp) {
    const effect = check.lost === 0 ? "No order was lost." : "The lost orders stay unpaid.";
    return caption(
      "caught-up",
      check.lost === 0 ? "good" : "warn",
      "Payments has caught up.",
      effect,
    );
  }
  if (stage?.perSecond === 0 && (ordersPerSecond ?? 0) < 2) {
    return caption(
      "quiet",
      "plain",
      "The traffic is off.",
      "Place an order, and watch it pass through the log.",
    );
  }
  if (stage?.isBlackFriday === true) {
    return caption(
      "black-friday",
      "plain",
      "It is Black Friday.",
      "The log takes the rush, and payments follows.",
    );
  }
  return caption(
    "healthy",
    "plain",
    "No service waits for another.",
    "Stop payments, and the shop keeps selling.",
  );
}

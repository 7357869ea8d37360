/** The caption, and the sum that says where each order is. */
import { byId, setAttribute, setShown, setText } from "../drawing/dom.ts";
import { ageOf, isBehind, type Moment } from "../moment.ts";
import { Narrator } from "../narrator.ts";
import { nounFor, whole } from "../words.ts";

/**
 * Each order is in the shop's database for a moment, and a term for that would flicker. So the sum waits this long for
 * a check without such an order. If none comes, the term appears and stays for a while.
 */
const IN_SHOP_WAIT_MS = 2000;
const IN_SHOP_STAYS_MS = 2000;

const narrator = new Narrator();
let inShopMs = -Infinity;
let shownMs = -Infinity;

export function showHeadline(moment: Moment): void {
  const { scene, tone, fact, effect } = narrator.captionAt(moment);
  setAttribute("caption", "data-scene", scene);
  setAttribute("caption", "data-tone", tone);
  setText("caption-fact", fact);
  setText("caption-effect", effect);
  showSum(moment);
  showVerdict(moment);
}

function showSum({ state, nowMs }: Moment): void {
  const { check } = state;
  const hasTerm = nowMs - inShopMs < IN_SHOP_STAYS_MS;
  const isFleeting = check !== null && check.inShop > 0 && check.lost === 0 && !hasTerm;
  if (isFleeting && nowMs - shownMs < IN_SHOP_WAIT_MS) return;
  shownMs = nowMs;
  for (const name of ["placed", "paid", "waiting"] as const) setText(name, whole(check?.[name]));
  setAttribute("waiting", "data-tone", isBehind(check?.waiting, state) ? "warn" : "plain");
  if ((check?.inShop ?? 0) > 0) inShopMs = nowMs;
  for (const name of ["inShop", "deadLetters", "discarded", "lost"] as const) {
    const count = check?.[name];
    const stays = name === "inShop" && hasTerm && check?.isChecking === false;
    setText(name, whole(count));
    setShown(byId(name).parentElement ?? name, stays || (count ?? 0) > 0);
  }
  setText("dead-noun", nounFor(check?.deadLetters, "dead letter"));
  setAttribute("inShop", "data-tone", isBehind(check?.inShop, state) ? "warn" : "plain");
  setAttribute("deadLetters", "data-tone", "bad");
  setAttribute("lost", "data-tone", "bad");
}

function showVerdict(moment: Moment): void {
  const { check } = moment.state;
  const age = ageOf(check, moment);
  const isLoss = check !== null && check.lost > 0;
  const isSure = check !== null && !check.isChecking && age === undefined;
  setAttribute("check", "data-stale", age !== undefined);
  setAttribute("verdict", "data-tone", isLoss ? "bad" : isSure ? "good" : "plain");
  setText("verdict-text", isLoss || isSure ? `${whole(check?.lost)} lost` : "checking");
  setText("verdict-age", age === undefined ? "" : `as of ${age}`);
}

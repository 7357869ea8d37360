/** The caption, and the sum that says where each order is. */
import { byId, setAttribute, setShown, setText } from "../drawing/dom.ts";
import { ageOf, isBehind, type Moment } from "../moment.ts";
import { Narrator } from "../narrator.ts";
import { nounFor, whole } from "../words.ts";

const narrator = new Narrator();

export function showHeadline(moment: Moment, hasInShop: boolean): void {
  const { scene, tone, fact, effect } = narrator.captionAt(moment);
  setAttribute("caption", "data-scene", scene);
  setAttribute("caption", "data-tone", tone);
  setText("caption-fact", fact);
  setText("caption-effect", effect);
  showSum(moment, hasInShop);
  showVerdict(moment);
}

function showSum({ state }: Moment, hasInShop: boolean): void {
  const { check } = state;
  for (const name of ["placed", "paid", "waiting"] as const) setText(name, whole(check?.[name]));
  setAttribute("waiting", "data-tone", isBehind(check?.waiting, state) ? "warn" : "plain");
  for (const name of ["inShop", "deadLetters", "discarded", "lost"] as const) {
    const count = check?.[name];
    const stays = name === "inShop" && hasInShop && check?.isChecking === false;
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
  const { lost = 0, repeated = 0 } = check ?? {};
  const isWrong = lost + repeated > 0;
  const text = lost === 0 && repeated > 0 ? `${whole(repeated)} repeated` : `${whole(lost)} lost`;
  const isSure = check !== null && !check.isChecking && age === undefined;
  setAttribute("check", "data-stale", age !== undefined);
  setAttribute("verdict", "data-tone", isWrong ? "bad" : isSure ? "good" : "plain");
  setText("verdict-text", isWrong || isSure ? text : "checking");
  setText("verdict-age", age === undefined ? "" : `as of ${age}`);
}

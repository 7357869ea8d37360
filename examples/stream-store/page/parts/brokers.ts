/** The brokers that store the log, with the buttons that kill them. */
import type { Broker } from "../../shop-state.ts";
import { act } from "../actions.ts";
import {
  byId,
  element,
  onPress,
  setAttribute,
  setEnabled,
  setShown,
  setText,
} from "../drawing/dom.ts";
import { ageOf, areAllBrokersDown, type Moment } from "../moment.ts";

const chips = new Map<number, Readonly<Record<"chip" | "note" | "kill", HTMLElement>>>();

onPress("kill-brokers", () => act({ kind: "kill-brokers" }));

function addChip(id: number): void {
  const [note, kill] = [element("span"), element("button", "", "Kill")];
  kill.ariaLabel = `Kill broker ${id}`;
  onPress(kill, () => act({ kind: "kill-broker", id }));
  const chip = element("li", "broker", element("b", "", `Broker ${id}`), note, kill);
  byId("brokers").append(chip);
  chips.set(id, { chip, note, kill });
}

export function showBrokers(moment: Moment): void {
  const { stage, cluster } = moment.state;
  const brokers = cluster?.brokers ?? [];
  // The shop cannot kill the brokers of another cluster.
  const isOwn = stage !== null && stage.broker !== "elsewhere";
  const areAllDown = areAllBrokersDown(moment.state);
  setShown("kill-brokers", isOwn);
  setEnabled("kill-brokers", !areAllDown);
  for (const { id } of brokers) if (!chips.has(id)) addChip(id);
  for (const [id, { chip, note, kill }] of chips) {
    const broker = brokers.find((one) => one.id === id);
    if (broker === undefined && cluster !== null) {
      chip.remove();
      chips.delete(id);
      continue;
    }
    const [text, tone] = areAllDown ? ["down", "bad"] : conditionOf(broker, moment);
    setText(note, text);
    setAttribute(chip, "data-tone", tone);
    setShown(kill, isOwn && brokers.length > 1);
    setEnabled(kill, tone !== "bad");
  }
}

function conditionOf(broker: Broker | undefined, moment: Moment): readonly [string, string] {
  if (broker?.isUp !== true) return ["down", "bad"];
  const age = ageOf(moment.state.cluster, moment);
  if (age !== undefined) return [`seen ${age}`, "unknown"];
  if (broker.hasFullCopy) return ["has a full copy", "good"];
  return broker.replicasBehind > 0 ? ["catching up", "warn"] : ["running", "good"];
}

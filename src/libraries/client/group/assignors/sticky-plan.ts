import {
  comparePartitions,
  topicPartitionName,
  type TopicPartition,
} from "../../../../common/core/topic-partition.ts";
import { compareText } from "../../../../common/core/lists.ts";
import type { AssignorMember, TopicLayouts } from "./assignor.ts";

interface Place extends TopicPartition {
  readonly racks: readonly string[];
}

interface MemberPlan {
  readonly member: AssignorMember;
  readonly wants: ReadonlySet<string>;
  readonly places: Place[];
  /** The entries of `places` that the member had before. */
  readonly kept: Set<Place>;
}

/**
 * Assigns partitions as evenly as the subscriptions allow, and lets members keep as many as possible. If there is a
 * choice, members with a rack get partitions with a replica in it (KIP-881).
 */
export function planSticky(
  members: readonly AssignorMember[],
  had: ReadonlyMap<string, readonly TopicPartition[]>,
  topics: TopicLayouts,
): Map<string, TopicPartition[]> {
  const places = placesOf(members, topics);
  const plans = [...members]
    .sort((a, b) => compareText(a.memberId, b.memberId))
    .map((member): MemberPlan => ({
      member,
      wants: new Set(member.topics),
      places: [],
      kept: new Set(),
    }));
  const free = new Set(places.values());
  for (const plan of plans) {
    for (const { topic, partition } of had.get(plan.member.memberId) ?? []) {
      const place = places.get(topicPartitionName(topic, partition));
      if (place === undefined || !free.delete(place)) continue;
      plan.places.push(place);
      plan.kept.add(place);
    }
  }
  if (plans.every((plan) => wantsAlike(plan, plans[0], topics))) assignEvenly(plans, free);
  else {
    const wanting = wantingOf(plans);
    assignToLeast(free, wanting);
    balance(plans, wanting);
  }
  return new Map(
    plans.map(({ member, places: own }) => [
      member.memberId,
      own.map(({ topic, partition }) => ({ topic, partition })),
    ]),
  );
}

/** All partitions of subscribed topics, in order, by name. */
function placesOf(members: readonly AssignorMember[], topics: TopicLayouts): Map<string, Place> {
  const wanted = new Set(members.flatMap((member) => member.topics));
  const places = new Map<string, Place>();
  for (const topic of [...topics.keys()].sort(compareText)) {
    if (!wanted.has(topic)) continue;
    for (const { partition, racks } of topics.get(topic) ?? []) {
      places.set(topicPartitionName(topic, partition), { topic, partition, racks });
    }
  }
  return places;
}

function wantsAlike(
  plan: MemberPlan,
  other: MemberPlan | undefined,
  topics: TopicLayouts,
): boolean {
  return [...topics.keys()].every((topic) => plan.wants.has(topic) === other?.wants.has(topic));
}

function isNear({ member }: MemberPlan, { racks }: Place): boolean {
  return member.rack === null || racks.includes(member.rack);
}

/** For members with the same subscription: each gets the same number, some get one more. */
function assignEvenly(plans: readonly MemberPlan[], free: Set<Place>): void {
  if (plans.length === 0) return;
  let total = free.size;
  for (const plan of plans) total += plan.places.length;
  const quota = Math.floor(total / plans.length);
  let extras = total % plans.length;
  const openings = new Map<MemberPlan, number>();
  for (const plan of plans) {
    const mayHaveExtra = plan.places.length > quota && extras > 0;
    if (mayHaveExtra) extras--;
    const share = quota + (mayHaveExtra ? 1 : 0);
    dropBeyond(plan, share, free);
    openings.set(plan, share - plan.places.length);
  }
  // The remainder: some members get one more.
  for (const plan of plans) {
    if (extras === 0) break;
    if (plan.places.length > quota) continue;
    openings.set(plan, (openings.get(plan) ?? 0) + 1);
    extras--;
  }
  fill(plans, openings, free, isNear);
  fill(plans, openings, free, () => true);
}

/** Leaves a member at most `share` partitions, those in its own rack first. */
function dropBeyond(plan: MemberPlan, share: number, free: Set<Place>): void {
  if (plan.places.length <= share) return;
  const sorted = [
    ...plan.places.filter((place) => isNear(plan, place)),
    ...plan.places.filter((place) => !isNear(plan, place)),
  ];
  plan.places.length = 0;
  for (const [index, place] of sorted.entries()) {
    if (index < share) plan.places.push(place);
    else {
      plan.kept.delete(place);
      free.add(place);
    }
  }
}

/** Assigns free partitions in turn to members that may have more, which spreads the partitions of a topic. */
function fill(
  plans: readonly MemberPlan[],
  openings: Map<MemberPlan, number>,
  free: Set<Place>,
  mayHave: (plan: MemberPlan, place: Place) => boolean,
): void {
  let open = plans.filter((plan) => (openings.get(plan) ?? 0) > 0);
  let turn = 0;
  const sorted = [...free].sort(comparePartitions);
  for (const place of sorted) {
    if (open.length === 0) return;
    const at = firstFrom(open, turn, (plan) => mayHave(plan, place));
    if (at === undefined) continue;
    const plan = open[at]!;
    plan.places.push(place);
    free.delete(place);
    const left = (openings.get(plan) ?? 0) - 1;
    openings.set(plan, left);
    turn = at + 1;
    if (left > 0) continue;
    open = open.filter((other) => other !== plan);
    turn = at;
  }
}

function firstFrom(
  plans: readonly MemberPlan[],
  from: number,
  isFit: (plan: MemberPlan) => boolean,
): number | undefined {
  for (let step = 0; step < plans.length; step++) {
    const at = (from + step) % plans.length;
    if (isFit(plans[at]!)) return at;
  }
  return undefined;
}

/** Finds the members that subscribe to a topic. */
type Wanting = (topic: string) => readonly MemberPlan[];

function wantingOf(plans: readonly MemberPlan[]): Wanting {
  const byTopic = new Map<string, readonly MemberPlan[]>();
  return (topic) => {
    const known = byTopic.get(topic) ?? plans.filter((plan) => plan.wants.has(topic));
    byTopic.set(topic, known);
    return known;
  };
}

/** Assigns each free partition to the subscribed member with the fewest. Topics with few subscribers go first. */
function assignToLeast(free: ReadonlySet<Place>, wanting: Wanting): void {
  const sorted = [...free].sort(
    (a, b) => wanting(a.topic).length - wanting(b.topic).length || comparePartitions(a, b),
  );
  for (const place of sorted) leastOf(wanting(place.topic), place)?.places.push(place);
}

/** The member with the fewest partitions; among equals one in a rack with a replica. */
function leastOf(plans: readonly MemberPlan[], place: Place): MemberPlan | undefined {
  let least: MemberPlan | undefined;
  for (const plan of plans) {
    const more = plan.places.length - (least?.places.length ?? Infinity);
    if (least === undefined || more < 0) least = plan;
    else if (more === 0 && isNear(plan, place) && !isNear(least, place)) least = plan;
  }
  return least;
}

/**
 * Moves partitions to members with at least two fewer until none can move. It ends, because each move reduces the sum
 * of the squared counts.
 */
function balance(plans: readonly MemberPlan[], wanting: Wanting): void {
  for (let hasMoved = true; hasMoved;) {
    hasMoved = false;
    const byCount = [...plans].sort((a, b) => b.places.length - a.places.length);
    const fewest = byCount.at(-1)?.places.length ?? 0;
    for (const plan of byCount) {
      if (plan.places.length < fewest + 2) continue;
      // Partitions that were just assigned move first, former partitions of the member last.
      const candidates = [
        ...plan.places.filter((place) => !plan.kept.has(place)),
        ...plan.places.filter((place) => plan.kept.has(place)),
      ];
      for (const place of candidates) {
        const to = leastOf(wanting(place.topic), place);
        if (to === undefined || to.places.length + 2 > plan.places.length) continue;
        plan.places.splice(plan.places.indexOf(place), 1);
        plan.kept.delete(place);
        to.places.push(place);
        hasMoved = true;
      }
    }
  }
}

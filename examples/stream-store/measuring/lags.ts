/** Turns positions into the marks on the log of orders, and into the lag of each service. */
import type { Mark, OrderPartition } from "../shop-state.ts";
import { orders, PARTITIONS_PER_REGION, regions } from "../topics.ts";
import type { LogReader } from "./log-reader.ts";
import {
  boundsOf,
  committedOffset,
  nextOffset,
  readers,
  type Bounds,
  type Positions,
} from "./positions.ts";

/** `payments-2` is instance 2, and `fraud` is instance 1. */
export function instanceNumber(name: string): number {
  return Number(/^payments-(\d+)/.exec(name)?.[1] ?? 1);
}

/** The partitions of `orders`, without their leaders. The reader must have reached the positions. */
export function orderPartitions(
  positions: Positions,
  reader: LogReader,
  replayGroup: string | undefined,
): Omit<OrderPartition, "leader">[] {
  return boundsOf(positions, orders.name).map((bounds) => {
    const { partition, first, stable } = bounds;
    const markOf = (group: string): Mark => {
      const member = positions.groups
        .get(group)
        ?.members.find(({ assignment }) =>
          assignment.some((one) => one.topic === orders.name && one.partition === partition),
        );
      return {
        committed: committedOffset(positions, group, bounds),
        lag: lagFrom(nextOffset(positions, group, bounds), bounds, reader),
        instance: member === undefined ? null : instanceNumber(member.clientId),
      };
    };
    return {
      partition,
      region: regions[Math.floor(partition / PARTITIONS_PER_REGION)] ?? regions[0],
      first,
      end: stable,
      marks: {
        payments: markOf(readers.payments.group),
        fraud: markOf(readers.fraud.group),
        analytics: markOf(readers.analytics.group),
        unpaid: markOf(readers.unpaid.group),
        ...(replayGroup !== undefined && { replay: markOf(replayGroup) }),
      },
    };
  });
}

/**
 * The lag in records of each service for which it is known. Analytics commits an order once it has passed it on to its own
 * topics, long before it is counted. So its lag begins at the offsets that the sales figures have `counted`.
 */
export function serviceLags(
  positions: Positions,
  reader: LogReader,
  counted: Readonly<Record<string, number>>,
): Record<string, number> {
  const lags: Record<string, number> = {};
  for (const [service, { group, topics }] of Object.entries(readers)) {
    let lag = 0;
    for (const bounds of boundsOf(positions, ...topics)) {
      const from =
        service === "analytics"
          ? Math.max(counted[`${bounds.topic}-${bounds.partition}`] ?? 0, bounds.first)
          : nextOffset(positions, group, bounds);
      lag += lagFrom(from, bounds, reader);
    }
    if (!Number.isNaN(lag)) lags[service] = lag;
  }
  return lags;
}

function lagFrom(from: number, bounds: Bounds, reader: LogReader): number {
  return Math.max(0, reader.countBefore(bounds, bounds.stable) - reader.countBefore(bounds, from));
}

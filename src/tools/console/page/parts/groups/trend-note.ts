import type { GroupRow } from "../../../shared/group-api.ts";
import * as format from "../../state/format.ts";

/** A lag that changes by less than this per second is steady. */
const TREND_MIN = 0.05;
/** A lag below this is normal for a group that keeps up. */
const LAG_OF_NOTE = 100;

/** Returns the words beside the lag of a group. */
export function trendNote(group: GroupRow): string {
  const { members, lag, lagTrend: trend, isStuck, failure, waitingKeys } = group;
  if (lag === undefined) return "";
  if (lag === 0) return "at the end of the log";
  if (waitingKeys !== undefined) return "from the oldest waiting key";
  if (trend === undefined) return "";
  const isWorking = members !== 0 && !isStuck && failure === undefined;
  if (isWorking && lag < LAG_OF_NOTE && Math.abs(trend) < LAG_OF_NOTE / 10) return "keeps up";
  const speed = `${format.rate(Math.abs(trend))}/s`;
  if (trend < -TREND_MIN) {
    return `−${speed}: caught up in ${format.duration((lag / -trend) * 1000)}`;
  }
  return trend > TREND_MIN ? `+${speed}: falling behind` : "steady";
}

/** The figures that come from live views: the sales with the verdict of a replay, and the drivers. */
import { setBars } from "../drawing/bars.ts";
import { setAttribute, setShown, setText } from "../drawing/dom.ts";
import { driversFreshness, replayResultOf, salesFreshness, type Moment } from "../moment.ts";
import { money, plural, whole } from "../words.ts";

function withFreshness(text: string, freshness: string | undefined): string {
  return freshness === undefined ? text : `${text}, ${freshness}`;
}

export function showSales(moment: Moment): void {
  const { state, live, nowMs } = moment;
  const newest = live.today?.rows.get("live");
  const day = newest !== undefined && nowMs < newest.end ? newest : undefined;
  // A view that has loaded and has no row for today means that nothing was sold.
  const nothing = live.today === undefined ? undefined : 0;
  const regions = [...new Set(state.log?.partitions.map(({ region }) => region))];
  setText("today", money(day?.revenue ?? nothing));
  setText("today-unit", withFreshness("sales today", salesFreshness(moment)));
  setBars(
    "regions",
    regions.map((region) => [region, day?.byRegion[region] ?? nothing]),
  );
  setText("counted", whole(live.sales && (live.sales.rows.get("live")?.orders ?? 0)));
  setAttribute("analytics", "data-stale", (live.today?.age ?? live.sales?.age) !== undefined);
  showReplayVerdict(moment);
}

function showReplayVerdict(moment: Moment): void {
  const result = replayResultOf(moment);
  setShown("replay-verdict", result !== undefined || moment.state.replay?.isRunning === true);
  if (result === undefined) {
    setText("replay-verdict", "A replay counts the sales again …");
    setAttribute("replay-verdict", "data-tone", "plain");
    return;
  }
  const isSame = result.isSameAsLive === true;
  // The figure above has grown since, and is only that of today.
  const verdict = isSame ? "Same as live at its start." : "Differs from live at its start.";
  setText(
    "replay-verdict",
    `Replay: ${plural(result.orders, "order")}, ${money(result.revenue)}. ${verdict}`,
  );
  setAttribute("replay-verdict", "data-tone", isSame ? "good" : "bad");
}

export function showRides(moment: Moment): void {
  const { drivers } = moment.live;
  const all = drivers && [...drivers.rows.values()];
  setText("drivers-text", withFreshness(plural(all?.length, "driver"), driversFreshness(moment)));
  setText("busy", whole(all?.filter(({ isBusy }) => isBusy).length));
  setText("free", whole(all?.filter(({ isBusy }) => !isBusy).length));
  setAttribute("rides", "data-stale", drivers?.age !== undefined);
}

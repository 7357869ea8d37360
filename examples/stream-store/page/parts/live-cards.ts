/** The figures that come from live views: the sales with the verdict of a replay, and the drivers. */
import { setBars } from "../drawing/bars.ts";
import { setAttribute, setShown, setText } from "../drawing/dom.ts";
import { replayResultOf, type Moment, type Rows } from "../moment.ts";
import { money, plural, whole } from "../words.ts";

function freshnessOf(view: Rows<unknown> | undefined): string {
  return view === undefined ? "" : `, ${view.age ?? "live"}`;
}

export function showSales(moment: Moment): void {
  const { state, live, nowMs } = moment;
  const newest = live.today?.rows.get("live");
  const day = newest !== undefined && nowMs < newest.end ? newest : undefined;
  // A view that has loaded and has no row for today means that nothing was sold.
  const nothing = live.today === undefined ? undefined : 0;
  const regions = [...new Set(state.log?.partitions.map(({ region }) => region))];
  setText("today", money(day?.revenue ?? nothing));
  setText("today-unit", `sales today${freshnessOf(live.today)}`);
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
    setText("replay-verdict", "A replay counts all orders again …");
    setAttribute("replay-verdict", "data-tone", "plain");
    return;
  }
  const isSame = result.isSameAsLive === true;
  const verdict = isSame ? "Same as live." : "Differs from live.";
  setText(
    "replay-verdict",
    `Replay: ${plural(result.orders, "order")}, ${money(result.revenue)}. ${verdict}`,
  );
  setAttribute("replay-verdict", "data-tone", isSame ? "good" : "bad");
}

export function showRides({ live: { drivers } }: Moment): void {
  const all = drivers && [...drivers.rows.values()];
  setText("drivers-text", `${plural(all?.length, "driver")}${freshnessOf(drivers)}`);
  setText("busy", whole(all?.filter(({ isBusy }) => isBusy).length));
  setText("free", whole(all?.filter(({ isBusy }) => !isBusy).length));
  setAttribute("rides", "data-stale", drivers?.age !== undefined);
}

/** The queries that aggregate bids without windows. */
import type { Cell, Stream } from "moldau/streams";
import type { Bid, Events } from "./topics.ts";

/** Each count is a list: the total, and then the counts of the price ranks 1 to 3. */
const NO_COUNTS: readonly number[] = [0, 0, 0, 0];

function day(bid: Bid): string {
  return new Date(bid.dateTime).toISOString().slice(0, 10);
}

function priceRank({ price }: Bid): number {
  if (price < 10_000) return 1;
  return price < 1_000_000 ? 2 : 3;
}

function countBid(counts: readonly number[], bid: Bid): number[] {
  return counts.map((count, rank) => (rank === 0 || rank === priceRank(bid) ? count + 1 : count));
}

/** Map state has a row for each bidder and auction, so a bid does not rewrite a large set. */
function updateStatistics(bid: Bid, cell: Cell<string, number[], object>) {
  const bids = countBid(cell.get() ?? NO_COUNTS, bid);
  cell.set(bids);
  const countDistinct = (field: "bidder" | "auction"): number[] => {
    const sets = NO_COUNTS.map((_, rank) => cell.map<number, true>(`${field}-${rank}`));
    for (const rank of [0, priceRank(bid)]) sets[rank]!.set(bid[field], true);
    return sets.map(({ size }) => size);
  };
  return {
    day: day(bid),
    bids,
    bidders: countDistinct("bidder"),
    auctions: countDistinct("auction"),
  };
}

/** Bidding statistics: the bids, distinct bidders and distinct auctions of each day. */
export function q15(bids: Events<Bid>) {
  return bids
    .keyBy("q15-by-day", day)
    .process<number[], object>("q15-counts", {
      onRecord: (bid, cell) => cell.emit(updateStatistics(bid, cell)),
    })
    .toTable("q15");
}

/** Channel statistics: the counts of q15 for each channel, with the minute of its last bid. */
export function q16(bids: Events<Bid>) {
  return bids
    .keyBy("q16-by-channel", (bid) => `${bid.channel}/${day(bid)}`)
    .process<number[], object>("q16-counts", {
      onRecord(bid, cell) {
        const minute = new Date(bid.dateTime).toISOString().slice(11, 16);
        cell.emit({ channel: bid.channel, minute, ...updateStatistics(bid, cell) });
      },
    })
    .toTable("q16");
}

/** Auction statistics: the number and the prices of the bids for each auction and day. */
export function q17(bids: Events<Bid>) {
  return bids
    .keyBy("q17-by-auction", (bid) => `${bid.auction}/${day(bid)}`)
    .aggregate("q17", {
      start: () => ({ auction: 0, day: "", bids: NO_COUNTS, min: Infinity, max: 0, sum: 0 }),
      add: (all, bid) => ({
        auction: bid.auction,
        day: day(bid),
        bids: countBid(all.bids, bid),
        min: Math.min(all.min, bid.price),
        max: Math.max(all.max, bid.price),
        sum: all.sum + bid.price,
      }),
    })
    .map((all) => ({ ...all, average: all.sum / all.bids[0]! }));
}

/** Find last bid: the last bid of each bidder for each auction. */
export function q18(bids: Events<Bid>) {
  return bids.keyBy("q18-by-pair", ({ bidder, auction }) => `${bidder}/${auction}`).toTable("q18");
}

/** Auction top 10: the ten highest bids of each auction, in the order of their ranks. */
export function q19(bidsByAuction: Stream<string, Bid>) {
  return bidsByAuction.aggregate<Bid[]>("q19", {
    start: () => [],
    add: (top, bid) => [...top, bid].sort((a, b) => b.price - a.price).slice(0, 10),
  });
}

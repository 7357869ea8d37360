/** The queries that join tables, and those that build on the winning bids. */
import type { GlobalTable, Stream, Table } from "moldau/streams";
import type { Auction, Bid, Events, Person } from "./topics.ts";

interface Sale {
  readonly auction: Auction;
  readonly bid: Bid;
}

/** Local item suggestion: the auctions in category 10 of sellers from three states. */
export function q3(auctions: Table<string, Auction>, persons: Table<string, Person>) {
  const locals = persons.filter(({ state }) => ["OR", "ID", "CA"].includes(state));
  return auctions
    .filter(({ category }) => category === 10)
    .join("q3", locals, { by: ({ seller }) => `${seller}` })
    .map(([{ id }, { name, city, state }]) => ({ name, city, state, id }));
}

/** Winning bids: the highest bid while an auction is open, so not before it exists. The first of equal bids wins. */
export function q9(bidsByAuction: Stream<string, Bid>, auctions: Table<string, Auction>) {
  return bidsByAuction
    .lookup(auctions, { orFirstRow: false })
    .flatMap(([bid, auction]) =>
      auction && bid.dateTime <= auction.expires ? [{ auction, bid }] : [],
    )
    .aggregate<Sale | null>("q9", {
      start: () => null,
      add: (best, next) => (best === null || next.bid.price > best.bid.price ? next : best),
    });
}

/** Average price for a category, over the winning bids. */
export function q4(winningBids: Table<string, Sale>) {
  return winningBids
    .regroup("q4", ({ auction }) => `${auction.category}`, {
      start: () => ({ sum: 0, count: 0 }),
      add: ({ sum, count }, { bid }) => ({ sum: sum + bid.price, count: count + 1 }),
      remove: ({ sum, count }, { bid }) => ({ sum: sum - bid.price, count: count - 1 }),
    })
    .map(({ sum, count }, { key }) => ({ category: Number(key), average: sum / count }));
}

/** Average selling price by seller, over the last ten closed auctions, whenever one closes. */
export function q6(winningBids: Table<string, Sale>) {
  return winningBids
    .updates()
    .filter((sale) => sale !== null)
    .process<Sale, Sale>("q6-closed", {
      onRecord(sale, cell) {
        cell.set(sale);
        cell.wakeAt(sale.auction.expires + 1);
      },
      onTimer(cell) {
        cell.emit(cell.get()!);
        cell.delete();
      },
    })
    .keyBy("q6-by-seller", ({ auction }) => `${auction.seller}`)
    .aggregate<number[]>("q6", {
      start: () => [],
      add: (prices, { bid }) => [...prices, bid.price].slice(-10),
    })
    .map((prices, { key }) => ({
      seller: Number(key),
      average: prices.reduce((sum, price) => sum + price) / prices.length,
    }))
    .updates();
}

/** Bounded side input join: each bid with a row of a table that does not change. */
export function q13(bids: Events<Bid>, sideInput: GlobalTable<string, string>) {
  return bids
    .lookup(sideInput, { by: ({ auction }) => `${auction % 10_000}` })
    .flatMap(([{ auction, bidder, price, dateTime }, value]) =>
      value === undefined ? [] : [{ auction, bidder, price, dateTime, value }],
    );
}

/** Expand bid with auction, in category 10. A lookup would miss a bid that precedes its auction. */
export function q20(bids: Events<Bid>, auctions: Table<string, Auction>) {
  const inCategory = auctions.filter(({ category }) => category === 10);
  return bids
    .keyBy("q20-by-id", (_bid, { id }) => id)
    .toTable("q20-bids")
    .join("q20", inCategory, { by: ({ auction }) => `${auction}` })
    .map(([bid, auction]) => ({ auction, bid }));
}

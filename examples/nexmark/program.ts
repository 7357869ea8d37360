import { streams, type App } from "moldau/streams";
import { q15, q16, q17, q18, q19 } from "./aggregations.ts";
import { q13, q20, q3, q4, q6, q9 } from "./joins.ts";
import { q0, q1, q14, q2, q21, q22 } from "./stateless.ts";
import { inputs, results } from "./topics.ts";
import { q11, q12, q5, q7, q8 } from "./windows.ts";

/** All queries as one program, so that they share their sources and repartitions. */
export function nexmark(): App {
  const app = streams("nexmark", { idleMs: 2_000 });
  const auctionTable = app.table(inputs.auctions);
  const bids = app.stream(inputs.bids);
  const bidsByAuction = bids.keyBy("by-auction", (bid) => `${bid.auction}`);
  const bidsByBidder = bids.keyBy("by-bidder", (bid) => `${bid.bidder}`);
  const winningBids = q9(bidsByAuction, auctionTable);

  q0(bids).to(results("q0"));
  q1(bids).to(results("q1"));
  q2(bids).to(results("q2"));
  q3(auctionTable, app.table(inputs.persons)).to(results("q3"));
  q4(winningBids).to(results("q4"));
  q5(bidsByAuction).to(results("q5"));
  q6(winningBids).to(results("q6"));
  q7(bids).to(results("q7"));
  q8(app.stream(inputs.persons), app.stream(inputs.auctions)).to(results("q8"));
  winningBids.to(results("q9"));
  q11(bidsByBidder).to(results("q11"));
  q12(bidsByBidder).to(results("q12"));
  q13(bids, app.globalTable(inputs.sideInput)).to(results("q13"));
  q14(bids).to(results("q14"));
  q15(bids).to(results("q15"));
  q16(bids).to(results("q16"));
  q17(bids).to(results("q17"));
  q18(bids).to(results("q18"));
  q19(bidsByAuction).to(results("q19"));
  q20(bids, auctionTable).to(results("q20"));
  q21(bids).to(results("q21"));
  q22(bids).to(results("q22"));
  return app;
}

/** The queries that look at one bid at a time. */
import type { Bid, Events } from "./topics.ts";

const EUROS_PER_DOLLAR = 0.908;
const KNOWN_CHANNELS = ["apple", "google", "facebook", "baidu"];

/** Pass through. */
export function q0(bids: Events<Bid>) {
  return bids.map(({ auction, bidder, price, dateTime, extra }) => ({
    auction,
    bidder,
    price,
    dateTime,
    extra,
  }));
}

/** Currency conversion: each bid in euros. */
export function q1(bids: Events<Bid>) {
  return q0(bids).map((bid) => ({ ...bid, price: EUROS_PER_DOLLAR * bid.price }));
}

/** Selection: the bids for every 123rd auction. */
export function q2(bids: Events<Bid>) {
  return bids
    .filter((bid) => bid.auction % 123 === 0)
    .map(({ auction, price }) => ({ auction, price }));
}

/** Calculation: high bids with their time of day, and how often `extra` has the letter c. */
export function q14(bids: Events<Bid>) {
  return q1(bids)
    .filter(({ price }) => price > 1_000_000 && price < 50_000_000)
    .map((bid) => ({
      ...bid,
      bidTimeType: timeOfDay(new Date(bid.dateTime).getUTCHours()),
      cCount: bid.extra.split("c").length - 1,
    }));
}

function timeOfDay(hour: number): string {
  if (hour >= 8 && hour <= 18) return "dayTime";
  return hour <= 6 || hour >= 20 ? "nightTime" : "otherTime";
}

/** Add channel id: it follows from the name of the channel, or else from the URL. */
export function q21(bids: Events<Bid>) {
  return bids.flatMap(({ auction, bidder, price, channel, url }) => {
    const known = KNOWN_CHANNELS.indexOf(channel.toLowerCase());
    const channelId = known >= 0 ? `${known}` : /(?:&|^)channel_id=([^&]*)/.exec(url)?.[1];
    return channelId === undefined ? [] : [{ auction, bidder, price, channel, channelId }];
  });
}

/** URL directories: the first three parts of the path. */
export function q22(bids: Events<Bid>) {
  return bids.map(({ auction, bidder, price, channel, url }) => {
    const [dir1, dir2, dir3] = url.split("/").slice(3);
    return { auction, bidder, price, channel, dir1, dir2, dir3 };
  });
}

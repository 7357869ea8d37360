/** Nexmark's queries for SQLite. The columns are the values of a result, in the same order. */

const DAY = "date(dateTime / 1000, 'unixepoch')";
const RANKS = ["true", "price < 10000", "price >= 10000 AND price < 1000000", "price >= 1000000"];

function countByRank(counted: string): string {
  return RANKS.map((rank) => `count(${counted}) FILTER (WHERE ${rank})`).join(", ");
}

const STATISTICS = ["*", "DISTINCT bidder", "DISTINCT auction"].map(countByRank).join(", ");
const WINNERS = `auction a JOIN bid b ON b.rowid = (
  SELECT rowid FROM bid WHERE auction = a.id AND dateTime BETWEEN a.dateTime AND a.expires
  ORDER BY price DESC, dateTime LIMIT 1)`;

/** The queries whose results are streams. */
export const STREAM_QUERIES: Readonly<Record<string, string>> = {
  q0: "SELECT auction, bidder, price, dateTime, extra FROM bid",
  q1: "SELECT auction, bidder, 0.908 * price, dateTime, extra FROM bid",
  q2: "SELECT auction, price FROM bid WHERE auction % 123 = 0",
  q5: `WITH counts AS (
      SELECT auction, count(*) n, (dateTime / 2000 + value) * 2000 windowEnd
      FROM bid, json_each('[1, 2, 3, 4, 5]') GROUP BY auction, windowEnd)
    SELECT * FROM counts WHERE (n, windowEnd) IN (SELECT max(n), windowEnd FROM counts GROUP BY 2)`,
  q6: `SELECT seller, avg(price) OVER (PARTITION BY seller ORDER BY expires ROWS 9 PRECEDING)
    FROM ${WINNERS}`,
  q7: `SELECT * FROM bid
    WHERE (price, dateTime / 10000) IN (SELECT max(price), dateTime / 10000 FROM bid GROUP BY 2)`,
  q8: `SELECT id, name, dateTime / 10000 * 10000 FROM person
    WHERE (id, dateTime / 10000) IN (SELECT seller, dateTime / 10000 FROM auction)`,
  q11: `SELECT bidder, count(*), min(dateTime), max(dateTime) + 10000 FROM (
      SELECT *, total(gap > 10000) OVER (PARTITION BY bidder ORDER BY dateTime) session FROM (
        SELECT *, dateTime - lag(dateTime) OVER (PARTITION BY bidder ORDER BY dateTime) gap FROM bid))
    GROUP BY bidder, session`,
  q12: `SELECT bidder, count(*), period * 10000, (period + 1) * 10000
    FROM (SELECT bidder, wallTime / 10000 period FROM bid JOIN arrival USING (dateTime))
    GROUP BY bidder, period`,
  q13: "SELECT auction, bidder, price, dateTime, value FROM bid JOIN side ON auction % 10000 = key + 0",
  q14: `SELECT auction, bidder, 0.908 * price, dateTime, extra,
      CASE WHEN hour BETWEEN 8 AND 18 THEN 'dayTime' WHEN hour IN (7, 19) THEN 'otherTime'
        ELSE 'nightTime' END,
      length(extra) - length(replace(extra, 'c', ''))
    FROM (SELECT *, dateTime / 3600000 % 24 hour FROM bid)
    WHERE 0.908 * price > 1000000 AND 0.908 * price < 50000000`,
  q21: `SELECT auction, bidder, price, channel,
      CASE lower(channel) WHEN 'apple' THEN '0' WHEN 'google' THEN '1' WHEN 'facebook' THEN '2'
        WHEN 'baidu' THEN '3' ELSE substr(url, nullif(instr(url, '&channel_id='), 0) + 12) END id
    FROM bid WHERE id NOT NULL`,
  q22: `SELECT auction, bidder, price, channel, parts ->> 3, parts ->> 4, parts ->> 5
    FROM (SELECT *, '["' || replace(url, '/', '", "') || '"]' parts FROM bid)`,
};

/** The queries whose results are tables. */
export const TABLE_QUERIES: Readonly<Record<string, string>> = {
  q3: `SELECT name, city, state, a.id FROM auction a JOIN person p ON seller = p.id
    WHERE category = 10 AND state IN ('OR', 'ID', 'CA')`,
  q4: `SELECT category, avg(price) FROM ${WINNERS} GROUP BY category`,
  q9: `SELECT * FROM ${WINNERS}`,
  q15: `SELECT ${DAY}, ${STATISTICS} FROM bid GROUP BY 1`,
  q16: `SELECT channel, max(strftime('%H:%M', dateTime / 1000, 'unixepoch')), ${DAY}, ${STATISTICS}
    FROM bid GROUP BY 1, 3`,
  q17: `SELECT auction, ${DAY}, ${countByRank("*")}, min(price), max(price), sum(price), avg(price)
    FROM bid GROUP BY 1, 2`,
  q18: `SELECT * FROM bid WHERE (bidder, auction, dateTime) IN (
    SELECT bidder, auction, max(dateTime) FROM bid GROUP BY 1, 2)`,
  q19: `SELECT * FROM (
      SELECT *, row_number() OVER (PARTITION BY auction ORDER BY price DESC, dateTime) n FROM bid)
    WHERE n <= 10`,
  q20: "SELECT * FROM auction a JOIN bid b ON b.auction = a.id WHERE category = 10",
};

import assert from "node:assert/strict";
import { test } from "node:test";
import { summary, withTable } from "./report.ts";

const titles = ["figure", "unit", "Moldau"];
const document = `# Performance

<!-- figures: broker -->
| figure | unit | Moldau |
| --- | --- | --- |
| start | ms | 250 |
| idle | MB | 70 (69–71) |

An old machine.
<!-- end of figures -->

After.
`;

test("a saved table replaces the measured rows and keeps the others", () => {
  const table = [
    titles,
    ["start", "ms", "212 (167–225)"],
    ["latency", "ms", "0.40"],
    ["idle", "MB", "–"],
  ];
  assert.equal(
    withTable(document, "broker", table, "A new machine."),
    `# Performance

<!-- figures: broker -->
| figure | unit | Moldau |
| --- | --- | --- |
| start | ms | 212 (167–225) |
| idle | MB | 70 (69–71) |
| latency | ms | 0.40 |

A new machine.
<!-- end of figures -->

After.
`,
  );
});

test("a table with other columns replaces the old one", () => {
  const table = [
    ["figure", "Kafka"],
    ["start", "6,300"],
  ];
  const saved = withTable(document, "broker", table, "A new machine.");
  assert.match(saved, /\| start \| 6,300 \|\n\nA new/);
  assert.doesNotMatch(saved, /idle/);
});

test("a page can choose the rows of its table", () => {
  const table = [titles, ["start", "ms", "212"], ["latency", "ms", "0.40"]];
  const saved = withTable(document, "broker", table, "A new machine.", true);
  assert.match(saved, /\| start \| ms \| 212 \|/);
  assert.doesNotMatch(saved, /latency/);
});

test("a section that the document lacks is an error", () => {
  assert.throws(() => withTable(document, "client", [titles], ""), /no section .*client/);
});

test("a summary has the median, the lowest and the highest value", () => {
  assert.equal(summary([3, 1, 2]), "2.00 (1.00–3.00)");
  assert.equal(summary([1234.4]), "1,234");
  assert.equal(summary([]), "–");
});

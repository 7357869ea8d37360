import assert from "node:assert/strict";
import { test } from "node:test";
import { SimRandom } from "../../src/common/platform/simulated/random.ts";
import { Browser, type Component, type RouteOptions } from "./browser.fixture.ts";

const CHEAP = {};
const LARGE = { bytes: 1_000_000 };
const SLOW = { answerMs: 2_500 };
const HUNG = { answerMs: 3_600_000 };

function times(count: number, route: RouteOptions): RouteOptions[] {
  return Array.from({ length: count }, () => route);
}

for (const protocol of ["http/1.1", "h2"]) {
  test(`over ${protocol}, watches that start together ask the running ones once for their user`, async () => {
    using browser = new Browser();
    const tab = browser.openTab({ protocol });
    const running = tab.watch();
    await browser.clock.advance(2_000);
    browser.user = "bob";
    const started = [tab.watch(), tab.watch()];
    await browser.clock.advance(100);
    assert.equal(running.user, "bob");
    await browser.clock.advance(20_000);
    assert.deepEqual(
      [running, ...started].map((one) => `${one.requests} ${one.checks}`),
      ["2 1", "1 0", "1 0"],
    );
  });
}

for (const [protocol, running] of [
  ["http/1.1", 2],
  ["h2", 8],
] as const) {
  for (const route of [CHEAP, LARGE, SLOW]) {
    for (const count of [1, 3]) {
      test(`over ${protocol}, a start in ${count} tab(s) costs the running watches of ${JSON.stringify(route)} no snapshot and no call`, async () => {
        using browser = new Browser();
        const tabs = Array.from({ length: count }, () => browser.openTab({ protocol }));
        const components: Component[] = [];
        for (let index = 0; index <= running; index++) {
          components.push(tabs[index % count]!.watch(route));
          await browser.clock.advance(6_000);
        }
        assert.deepEqual(
          components.map((one) => [one.requests, one.calls, one.checks]),
          components.map((_, index) => [1, 2, running - index]),
        );
      });
    }
  }
}

for (const head of ["without a selection", "refused"] as const) {
  test(`if HEAD is ${head}, a new stream confirms or removes the rows`, async () => {
    using browser = new Browser();
    const tab = browser.openTab({ protocol: "h2" });
    const component = tab.watch({ head });
    await browser.clock.advance(2_000);
    tab.watch();
    await browser.clock.advance(10_000);
    assert.deepEqual([component.requests, component.calls], [2, 2]);
    browser.user = "bob";
    tab.watch();
    await browser.clock.advance(100);
    assert.equal(component.user, "bob");
  });
}

test("the rows of a former user go with the route's answer, also while the watch waits for a connection", async () => {
  using browser = new Browser();
  const tab = browser.openTab();
  const components = times(12, CHEAP).map((route) => tab.watch(route));
  await browser.clock.advance(5_300);
  browser.user = "bob";
  browser.openTab().watch();
  await browser.clock.advance(12);
  assert.deepEqual(
    components.filter((one) => one.user === "ann"),
    [],
  );
});

for (const protocol of ["http/1.1", "h2"]) {
  test(`over ${protocol}, no watch shows a row that was written for a former user after another watch has started`, async () => {
    for (let seed = 1; seed <= 20; seed++) {
      using browser = new Browser();
      const random = new SimRandom(seed);
      const pick = <T>(choices: readonly T[]): T => choices[random.below(choices.length)]!;
      const tabs = [0, 1].map(() => browser.openTab({ protocol }));
      const components: Component[] = [];
      const leaks: string[] = [];
      /** The last version that each user may show. */
      const lastVersions = new Map<unknown, number>();
      for (let step = 0; step < 10; step++) {
        const hasLoggedIn = random.below(2) === 0;
        if (hasLoggedIn) lastVersions.set(browser.user, browser.version);
        if (hasLoggedIn) browser.user = `user${step}`;
        const former = new Set(lastVersions.keys());
        const component = pick(tabs).watch({
          answerMs: pick([10, 300, 1_200]),
          snapshotMs: pick([10, 500]),
          ...pick([{}, {}, {}, { head: "refused" } as const]),
        });
        components.push(component);
        component.onChange = () => {
          const { user, version } = component;
          if (former.has(user) || version > (lastVersions.get(user) ?? Infinity))
            leaks.push(`seed ${seed}, watch ${step}: version ${version} of ${String(user)}`);
        };
        // A message needs a millisecond to the other tab.
        await browser.clock.advance(1);
        for (let writes = 1 + random.below(4); writes > 0; writes--) {
          browser.write();
          await browser.clock.advance(pick([5, 100, 700]));
        }
      }
      await browser.clock.advance(30_000);
      assert.deepEqual(leaks, []);
      assert.deepEqual(
        components.map((one) => [one.user, one.version]),
        components.map(() => [browser.user, browser.version]),
      );
    }
  });
}

test("a view for all users keeps its stream at a login, and gets the changes that have waited", async () => {
  using browser = new Browser();
  const tab = browser.openTab();
  const component = tab.watch({ ...SLOW, isPublic: true });
  await browser.clock.advance(3_000);
  browser.user = "bob";
  tab.watch();
  browser.write();
  await browser.clock.advance(2_400);
  assert.equal(component.version, 0);
  await browser.clock.advance(200);
  assert.deepEqual([component.version, component.requests], [1, 1]);
});

test("a watch that starts in each call of another one causes no loop and no flicker", async () => {
  using browser = new Browser();
  const tab = browser.openTab({ protocol: "h2" });
  const parent = tab.watch();
  parent.onChange = () => void tab.watch();
  await browser.clock.advance(5_000);
  const { requests } = parent;
  await browser.clock.advance(60_000);
  assert.deepEqual([parent.calls, parent.requests, parent.user], [2, requests, "ann"]);
});

for (const hiddenMs of [1_000, 4_000]) {
  test(`a tab that was hidden for ${hiddenMs} ms drops its rows when a watch starts`, async () => {
    using browser = new Browser();
    const tab = browser.openTab();
    const component = tab.watch(SLOW);
    await browser.clock.advance(3_000);
    tab.setHidden(true);
    await browser.clock.advance(hiddenMs);
    browser.user = "bob";
    browser.openTab().watch();
    await browser.clock.advance(10);
    tab.setHidden(false);
    assert.equal(component.view, undefined);
    await browser.clock.advance(4_000);
    assert.equal(component.user, "bob");
  });
}

for (const cause of ["a watch has started", "the tab was hidden"]) {
  for (const fault of ["is down", "hangs"]) {
    test(`rows go if their route ${fault} after ${cause}`, async () => {
      using browser = new Browser();
      const tab = browser.openTab();
      const route = { answerMs: 10 };
      const component = tab.watch(route);
      await browser.clock.advance(2_000);
      tab.setHidden(cause === "the tab was hidden");
      await browser.clock.advance(4_000);
      browser.user = "bob";
      if (fault === "is down") browser.isDown = true;
      else route.answerMs = HUNG.answerMs;
      if (cause === "a watch has started") tab.watch();
      else tab.setHidden(false);
      await browser.clock.advance(4_000);
      assert.equal(component.view, undefined);
      assert.ok(browser.longestCheckMs <= 3_000);
      [browser.isDown, route.answerMs] = [false, 10];
      await browser.clock.advance(30_000);
      assert.equal(component.user, "bob");
    });
  }
}

for (const protocol of ["http/1.1", "h2"]) {
  test(`over ${protocol}, watches that keep starting do not keep a slow route from loading`, async () => {
    using browser = new Browser();
    const tab = browser.openTab({ protocol });
    const slow = tab.watch({ answerMs: 1_200 });
    for (const user of ["ann", "bob"]) {
      browser.user = user;
      // The route answers a check that is under way, the next check, the new request, and the check of that request.
      for (let count = 0; count < 8; count++) {
        tab.watch();
        await browser.clock.advance(700);
        if (count >= 3) assert.equal(slow.user ?? user, user);
      }
      assert.equal(slow.user, user);
    }
  });
}

/** Each route that answers must load within `loadMs`. `requests` limits the requests of a large or slow watch in a minute. */
const PAGES: Record<string, { routes: RouteOptions[]; loadMs: number; requests?: number }> = {
  "a large view and three small ones": {
    routes: [LARGE, ...times(3, CHEAP)],
    loadMs: 1_000,
    requests: 2,
  },
  "a large view after eleven small ones": {
    routes: [...times(11, CHEAP), LARGE],
    loadMs: 1_000,
    requests: 2,
  },
  "three large views and three small ones": {
    routes: [...times(3, LARGE), ...times(3, CHEAP)],
    loadMs: 1_000,
    requests: 3,
  },
  "six large views": { routes: times(6, LARGE), loadMs: 1_000, requests: 13 },
  "a slow route and three quick ones": {
    routes: [SLOW, ...times(3, CHEAP)],
    loadMs: 3_000,
    requests: 2,
  },
  "four slow routes": { routes: times(4, SLOW), loadMs: 6_000, requests: 13 },
  "six slow routes": { routes: times(6, SLOW), loadMs: 8_000, requests: 13 },
  "eight slow routes": { routes: times(8, SLOW), loadMs: 11_000, requests: 13 },
  "four late snapshots and two quick ones": {
    routes: [...times(4, { snapshotMs: 6_000 }), CHEAP, CHEAP],
    loadMs: 8_000,
  },
  "a route that hangs and a slow one": { routes: [HUNG, SLOW, ...times(3, CHEAP)], loadMs: 3_000 },
  "six routes that hang and two quick ones": {
    routes: [...times(6, HUNG), CHEAP, CHEAP],
    loadMs: 9_000,
  },
};

for (const [name, { routes, loadMs, requests = Infinity }] of Object.entries(PAGES)) {
  for (const count of [1, 3]) {
    test(`${name} load side by side and stay current in ${count} tab(s)`, async () => {
      using browser = new Browser();
      const tabs = Array.from({ length: count }, () => browser.openTab());
      const components = routes.map((route, index) => tabs[index % count]!.watch(route));
      const healthy = components.filter(({ route }) => route !== HUNG);
      await browser.clock.advance(10_000);
      for (const component of components) component.requests = 0;
      await browser.clock.advance(60_000);
      const isWrong = (one: Component): boolean =>
        one.loadedMs > loadMs ||
        one.wasStale ||
        one.calls !== 2 ||
        (one.route !== CHEAP && one.requests > requests);
      assert.deepEqual(
        healthy.filter(isWrong).map((one) => [one.route, one.loadedMs, one.calls, one.requests]),
        [],
      );
      assert.ok(browser.mostConnections <= 4);
    });
  }
}

test("without storage a tab uses two connections, and a route that hangs does not stop the others", async () => {
  using browser = new Browser();
  browser.hasStorage = false;
  const tab = browser.openTab();
  const [, , ...healthy] = [HUNG, HUNG, LARGE, CHEAP].map((route) => tab.watch(route));
  await browser.clock.advance(60_000);
  assert.ok(healthy.every((one) => one.user === "ann" && !one.wasStale));
  assert.equal(browser.mostConnections, 2);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  lostProtection,
  strictestProtection,
  type ListenerProtection,
  type Protection,
} from "./protection.ts";

/** Parses listeners such as `A:tls+login`; those of controllers come after a slash. */
function protection(text: string): Protection {
  const [brokerListeners = [], controllerListeners = []] = text.split("/").map((part) =>
    Array.from(part.matchAll(/(\w+):\S+/g), ([all, name = ""]): ListenerProtection => ({
      name,
      tls: all.includes("tls"),
      authentication: all.includes("login"),
      isLocal: all.includes("local"),
    })),
  );
  return { authorizer: text.includes("acls"), brokerListeners, controllerListeners };
}

for (const [before, now, lost] of [
  ["A:open", "B:open C:open", ""],
  ["A:open", "A:tls+login acls", ""],
  ["A:tls+login", "B:tls+login", ""],
  ["A:tls+login B:open", "A:tls+login B:open", ""],
  ["A:tls / C:tls", "A:tls", ""],
  ["A:tls+login", "A:tls", "authentication on listener A"],
  ["A:tls+login", "A:login", "TLS on listener A"],
  ["A:tls acls", "A:tls", "the authorizer"],
  ["A:tls", "A:tls B:open", "TLS on listener B"],
  ["A:tls B:open", "B:open", "TLS on listener B"],
  ["A:tls B:open", "A:open B:tls", "TLS on listener A"],
  ["A:tls / C:tls", "A:tls / C:open", "TLS on listener C"],
  ["A:tls+local B:local", "A:tls B:local", ""],
  ["A:local", "A:open", ""],
  [
    "A:tls B:local",
    "A:tls B:open",
    "TLS on listener B (which only this machine could reach before)",
  ],
] as const) {
  test(`the change from "${before}" to "${now}" loses ${lost || "nothing"}`, () => {
    assert.equal(lostProtection(protection(before), protection(now)).join(), lost);
  });
}

test("settings that fit the strictest of two protections fit both, and none are refused needlessly", () => {
  const kinds = ["open", "tls", "login", "tls+login"];
  const all = kinds
    .flatMap((a) => [`A:${a}`, `A:${a} acls`, `B:${a}`, ...kinds.map((b) => `A:${a} B:${b}`)])
    .map(protection);
  const fits = (now: Protection, before: Protection): boolean =>
    lostProtection(before, now).length === 0;
  for (const own of [protection(""), ...all]) {
    for (const other of all) {
      const strictest = strictestProtection(own, other);
      const wrong = all.find(
        (now) => fits(now, strictest) !== (fits(now, own) && fits(now, other)),
      );
      assert.equal(wrong && JSON.stringify({ own, other, wrong }), undefined);
    }
  }
});

import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { catchUp } from "./catch-up.ts";
import type { QuietSignature } from "./signature.ts";
import { wakeUp } from "./wake-up.ts";

const historyOf = (text: string) => parseHistory(text) as unknown as History<QuietSignature>;

describe("catch-up", () => {
  const put = `0s 0 invoke put {"key": "k"}\n0s 0 ok put {"revision": 9}`;
  const poll = (time: number, state = {}) => {
    const out = { revision: 5, term: 2, leader: "1", watch: { served: true, reads: 0 }, ...state };
    return `${time}s 1 invoke poll\n${time}s 1 ok poll ${JSON.stringify(out)}`;
  };
  const nemesis = (time: number, f: string, end = "ok") =>
    `${time}s nemesis invoke ${f}\n${time}s nemesis ${end} ${f}${end === "ok" ? "" : " ! lost"}`;
  const check = (...lines: string[]) =>
    catchUp(2e9).check(historyOf([put, ...lines].join("\n")), new Budget(0));
  const later = [poll(2), poll(3), poll(4)];

  it("finds a node that stays behind, once", () => {
    expect(check(poll(1), ...later, poll(5)).anomalies).toMatchObject([
      { name: "lagging replica", witness: [1, 3, 9] },
    ]);
    const healed = [nemesis(0, "start-kill"), nemesis(0, "heal-kill")];
    expect(check(...healed, poll(1), ...later).validity).toBe("invalid");
  });

  it.each([
    ["has moved on", [poll(1, { revision: 4 }), ...later]],
    ["has another leader", [poll(1, { term: 1 }), ...later]],
    ["has met a fault", [poll(1), nemesis(1, "start-kill"), nemesis(1, "heal-kill"), ...later]],
    ["was not polled meanwhile", [poll(1), poll(60)]],
    ["knows no leader", [1, 2, 3, 4].map((time) => poll(time, { leader: "0" }))],
    ["is up to date", [1, 2, 3, 4].map((time) => poll(time, { revision: 9 }))],
  ])("accepts a node that %s", (_, lines) => {
    expect(check(...lines).validity).toBe("valid");
  });

  it("does not know while a fault may be in force", () => {
    const unhealed = [nemesis(0, "start-kill"), nemesis(0, "heal-kill", "info")];
    expect(check(...unhealed, poll(1), ...later).validity).toBe("unknown");
  });
});

describe("wake-up", () => {
  const check = (text: string) => wakeUp.check(historyOf(text), new Budget(0));
  const unserved = `{"served": false, "reads": 18}`;
  const invoke = (process: number, release = "unlock") =>
    `${process} invoke handover {"name": "l${process}", "release": "${release}"}`;
  const stuck = (process: number) => `${process} ok handover ${unserved}`;

  it.each([
    ["replay", "stalled watch"],
    ["notify", "missing progress notification"],
  ])("finds a %s that was not served", (f, name) => {
    expect(check(`0 invoke ${f}\n0 ok ${f} ${unserved}`).anomalies).toMatchObject([{ name }]);
    expect(check(`0 invoke ${f}\n0 ok ${f} {"served": true, "reads": 18}`).validity).toBe("valid");
  });

  it("needs two waiters, one after the other, that did not give up", () => {
    const verdicts = [
      [invoke(0), stuck(0), invoke(1), stuck(1)],
      [invoke(0), invoke(1), stuck(0), stuck(1)],
      [invoke(0), stuck(0), invoke(1, "quit"), stuck(1)],
    ].map((lines) => check(lines.join("\n")).validity);
    expect(verdicts).toEqual(["invalid", "valid", "valid"]);
  });

  it.each([
    ["unlock", "valid"],
    ["revoke", "invalid"],
  ])("with a served %s between two unserved unlocks is %s", (release, validity) => {
    const served = [invoke(2, release), `2 ok handover {"served": true, "reads": 0}`];
    expect(check([invoke(0), stuck(0), ...served, invoke(1), stuck(1)].join("\n")).validity).toBe(validity);
  });
});

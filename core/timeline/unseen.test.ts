import { expect, it } from "vitest";
import { LINKS_BROKEN } from "../history/fault-spans.ts";
import { History } from "../history/history.ts";
import { type Json, NEMESIS, type Op } from "../history/op.ts";
import { unseenInjections } from "./unseen.ts";

const call = (process: number, f: string, from: number, until: number, value: Json = null) => [
  { process, f, value, type: "invoke", time: from },
  { process, f, value, type: "ok", time: until },
];

it.each([
  ["a request before it", call(0, "read", 1, 5), false],
  ["a request before the links broke", call(0, "read", 11, 14), false],
  ["a request after the links broke", call(0, "read", 16, 18), true],
  ["a request that outlasts it", call(0, "read", 1, 50), true],
  ["a request after its heal", call(0, "read", 40, 50), false],
  ["a watch that was closed", call(0, "watch", 1, 5, { keep: false }), false],
  ["a watch that stays open", [...call(0, "watch", 1, 5, { keep: true }), ...call(0, "watch", 40, 50)], true],
])("tells whether %s could see a partition", (_, requests, isSeen) => {
  const events = [
    ...call(NEMESIS, "start-partition", 10, 20, { cut: ["n1>n2"] }),
    ...call(NEMESIS, "heal-partition", 30, 31, { hits: 1 }),
    ...requests,
  ].sort((a, b) => a.time - b.time);
  const history = new History(events.map((event, index) => ({ ...event, index }) as Op));
  const trace = [{ time: 15, node: "tester", kind: LINKS_BROKEN, detail: {} }];
  const unseen = unseenInjections({ history, trace }, [
    { name: "partition", effect: "cut", needs: ["links"] },
  ]);
  expect(unseen.size).toBe(isSeen ? 0 : 1);
});

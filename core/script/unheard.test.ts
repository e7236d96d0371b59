import { expect, it } from "vitest";
import type { Op } from "../history/op.ts";
import { type Attempt, whyUnheard } from "./unheard.ts";

const USUAL: Attempt = {
  asked: "n2",
  on: "follower",
  other: undefined,
  held: undefined,
  mayStaySilent: false,
  isRead: true,
  isPlain: true,
  listens: false,
  isRepeat: false,
  overlong: undefined,
};
const ANY_WRITE = { on: undefined, isRead: false, isPlain: false };
const [HEALTHY, AWAY] = [false, true].map((isAway) => ({ node: "n1", isAway }));

it.each<[string, Partial<Attempt>, boolean]>([
  ["ok", {}, true],
  ["ok", { other: HEALTHY }, true],
  ["ok", { other: HEALTHY, on: "leader" }, false],
  ["ok", { other: AWAY }, false],
  ["ok", { other: AWAY, held: "cut off" }, true],
  ["ok", { other: HEALTHY, held: "down" }, false],
  ["fail not the leader", {}, true],
  ["info no answer in time", {}, false],
  ["info no answer in time", { held: "cut off" }, true],
  ["info no answer in time", { mayStaySilent: true }, true],
  ["info no answer in time", { isRead: false }, true],
  ["fail no response", { listens: true }, false],
  ["fail UNAVAILABLE: connection refused", { mayStaySilent: true }, false],
  ["fail UNAVAILABLE: no leader", ANY_WRITE, false],
  ["fail POST /a: 503", ANY_WRITE, false],
  ["fail the lock is taken", ANY_WRITE, true],
  ["fail not holding the lock", { ...ANY_WRITE, isRepeat: true }, false],
])("%s with %j has happened: %s", (words, attempt, hasHappened) => {
  const [type, ...error] = words.split(" ");
  const outcome = { type, f: "get", ...(type !== "ok" && { error: error.join(" ") }) } as Op;
  expect(whyUnheard(outcome, { ...USUAL, ...attempt }) === undefined).toBe(hasHappened);
});

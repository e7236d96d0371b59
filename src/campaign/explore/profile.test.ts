import { expect, it } from "vitest";
import { profileOf } from "./profile.ts";

const attempt = {
  invocation: { node: "api-1", time: 0, value: null },
  completion: { type: "ok", value: null, node: "api-1", time: 9 },
};

/** The commands at whose reply a fault can be aimed. */
function withReplies(...lines: string[]): string[] {
  const calls = lines.map((line) => {
    const [time, turn, operation] = line.split(" ");
    const common = { from: "api-1", to: "redis-1", protocol: "resp", text: "1", errors: [], nth: 1 };
    return { ...common, time: Number(time), turn, operation, exchange: operation };
  });
  const profile = profileOf(
    { before: [], reads: [], calls, during: [[attempt]], after: [], settled: 10 },
    {},
  );
  return profile.calls.filter(({ reply }) => reply).map(({ operation }) => operation);
}

it("tells a pipeline from a write that wakes a blocked command", () => {
  expect(withReplies("1 request SET", "1 request DEL", "2 reply SET", "2 reply DEL")).toEqual(["DEL"]);
  expect(withReplies("1 request RPUSH", "2 reply RPUSH", "2 reply BLPOP")).toEqual(["RPUSH", "BLPOP"]);
});

it("counts a PING, unless the repetitions make the next call without it", () => {
  const profileWith = (...runs: string[][]) => {
    const calls = runs.flatMap((operations, run) =>
      operations.map((operation, i) => ({
        ...{ from: "api-1", to: "redis-1", protocol: "resp", turn: "request", text: "", errors: [], nth: 1 },
        ...{ operation, isRoutine: operation !== "GET", time: 10 * run + i, exchange: 10 * run + i },
      })),
    );
    const [first, ...after] = runs.map((_, run) => [
      {
        invocation: { ...attempt.invocation, time: 10 * run },
        completion: { ...attempt.completion, time: 10 * run + 9 },
      },
    ]);
    const profile = profileOf({ before: [], reads: [], calls, during: [first], after, settled: 10 }, {});
    return [profile.calls.map(({ operation }) => operation), profile.skipped.setup];
  };
  const usual = ["PING", "GET"];
  expect(profileWith(["INFO", ...usual], ["INFO", ...usual], usual)).toEqual([usual, ["api redis INFO"]]);
  expect(profileWith(["GET", "PING"], ["GET"], ["GET"])).toEqual([["GET", "PING"], []]);
});

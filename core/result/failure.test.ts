import { expect, it } from "vitest";
import { type RunResult, withSignature } from "../result.ts";
import { failureOf, shows } from "./failure.ts";

function crashed(reason: string): RunResult {
  return {
    nodeEnds: [withSignature({ node: "n1", time: 0, kind: "crash", reason })],
    verdicts: [],
  } as unknown as RunResult;
}

it("a crash is the same wherever it happens and whatever it quotes of what was damaged", () => {
  const failure = failureOf(crashed("CorruptLogError: entry 7 holds no command: Unexpected token"));
  const same = (reason: string) => failure !== undefined && shows(crashed(reason), failure);
  expect(same("CorruptLogError: entry 12 holds no command: Bad control character")).toBe(true);
  expect(same("CorruptLogError: entry 12 is missing")).toBe(false);
  expect(same("TypeError: entry 7 holds no command: Unexpected token")).toBe(false);
});

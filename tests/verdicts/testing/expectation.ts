/** What a command must end with. An exit code alone would let any failure pass, also an unrelated crash. */
import { expect } from "vitest";
import { failuresOf } from "../../../core/result/failure.ts";
import type { RunResult } from "../../../core/result.ts";
import type { Ended } from "../../../src/cli/testing/command-line.ts";
import type { Finding } from "../../../src/findings/finding.ts";

type Pattern = string | RegExp;

export interface Expectation {
  readonly code: number;
  /** The violation behind exit code 1, as "checker: anomaly". */
  readonly anomaly?: string;
  /** What the command gives as the reason for a higher exit code. */
  readonly reason?: Pattern;
  readonly prints?: readonly Pattern[] | undefined;
  readonly omits?: readonly Pattern[];
}

/** The parts of `--json` that these tests read. A run has verdicts, and a campaign has findings. */
export interface Result extends Partial<RunResult> {
  readonly findings?: readonly Reviewed[];
  /** The reviewed findings of a suite. */
  readonly tracked?: readonly Reviewed[];
  readonly operations?: number;
  readonly coverage?: { readonly leftOut: readonly string[] };
}

type Reviewed = Finding & { readonly id: string; readonly fails: boolean };

export interface Outcome extends Ended {
  readonly result: Result;
}

export function verify({ code, out, err, result }: Outcome, expected: Expectation): void {
  const { anomaly, reason, prints = [], omits = [] } = expected;
  if (expected.code === 1 && !anomaly) throw new Error("a case with exit code 1 must name its anomaly");
  if (expected.code > 1 && !reason)
    throw new Error(`a case with exit code ${expected.code} must name its reason`);
  const output = out + err;
  expect(code, output).toBe(expected.code);
  if (anomaly) expect(anomaliesIn(result), output).toContain(anomaly);
  if (reason) expect(output).toMatch(reason);
  for (const pattern of prints) expect(output).toMatch(pattern);
  for (const pattern of omits) expect(output).not.toMatch(pattern);
}

export function findingsIn({ tracked, findings }: Result): readonly Reviewed[] {
  return tracked ?? findings ?? [];
}

/** An accepted finding does not count, since it is no reason for the exit code. */
export function anomaliesIn(result: Result): string[] {
  const found = findingsIn(result).flatMap((finding) => (finding.fails ? [finding, ...finding.also] : []));
  const failures = result.verdicts ? failuresOf(result as RunResult) : found.map(({ failure }) => failure);
  return failures.map(({ checker, anomaly }) => `${checker}: ${anomaly}`);
}

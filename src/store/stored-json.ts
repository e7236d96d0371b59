/**
 * Reads back JSON that Faultline wrote. It may have been truncated or edited since, so the fields that readers rely on
 * are validated. Fields that later releases add pass through.
 */
import { z } from "zod";
import { PHENOMENA } from "../../checkers/isolation/phenomena.ts";
import { parse } from "../../core/plan.ts";
import type { Cause } from "../../core/result/cause.ts";
import { type RunResult, withSignature } from "../../core/result.ts";
import { UsageError } from "../../core/usage-error.ts";
import { Bisection } from "./bisection.ts";
import { Commit } from "./commit.ts";
import { wholeText } from "./file-pieces.ts";

/**
 * A plan that somebody else may have written. Its fields can be shown, but nothing that runs a plan takes this type:
 * `Gate.admit` gives one that they do.
 */
export type Untrusted<Plan> = Omit<Plan, "version"> & { readonly version: unknown };

const validity = z.enum(["valid", "invalid", "unknown"]);
const text = z.string();
const texts = z.array(text);
const count = z.number();
const list = <Shape extends z.ZodRawShape>(shape: Shape) => z.array(z.object(shape));
const faults = list({ fault: text, starts: count, bites: count });
const failure = { checker: text, anomaly: text };

const tally = z.object({ runs: count, failed: count });

export const CauseOutline = z.object({
  failure: z.object(failure),
  faults: list({ fault: text, with: tally, without: tally, isNeeded: z.boolean() }),
  settings: list({ setting: text, with: tally, without: tally, isNeeded: z.boolean() }).optional(),
  ending: text.optional(),
  foundAt: text.optional(),
  removed: z.array(text),
  repeated: tally.optional(),
  futures: z
    .object({ proved: count, moments: list({ at: count, futures: count, failed: count }).min(2) })
    .optional(),
  suspects: z
    .object({
      failing: count,
      passing: count,
      blocks: list({ file: text, line: count, column: count, source: z.array(text), passing: count }),
    })
    .optional(),
});

const omissions = list({ what: text, why: text, detail: text.optional(), remedy: text.optional() });

/** Missing in what earlier releases have stored. */
export const ScopeOutline = z
  .object({
    checked: list({ kind: text, what: text, count, unit: text.optional() }),
    notCompared: omissions,
    notTried: omissions,
  })
  .optional();

export const AssertionsOutline = list({ kind: text, message: text, passed: count, failed: count }).optional();

export const OutOfMemory = z.object({ event: z.number(), reason: text }).optional();

const ResultOutline = z.object({
  outOfMemory: OutOfMemory,
  validity,
  scope: ScopeOutline,
  summary: text,
  verdicts: list({
    checker: text,
    validity,
    reason: text,
    anomalies: list({ name: text, explanation: text, witness: z.array(count) }),
  }),
  faults,
  nodeEnds: list({ node: text, reason: text }),
  livelocks: list({ node: text, kind: text, what: text, count, from: count, until: count }).optional(),
  reached: z.record(text, count),
  counts: z.object({ operations: count }),
  phases: z.record(text, count),
  nodeNames: z.record(text, text).optional(),
  remarks: z.array(text).optional(),
  unsuccessful: z.record(text, text).optional(),
});

const probes = { occurred: count, aborted: count, blocked: count, isolated: count };

export const TrialOutline = z.object({
  cell: text,
  seed: count,
  status: z.enum([...validity.options, "broken"]),
  summary: text,
  scope: ScopeOutline,
  assertions: AssertionsOutline,
  failure: z.object(failure).optional(),
  failures: list({ ...failure, summary: text }).optional(),
  seen: list({
    violations: list({ signature: text, failure: z.object(failure), summary: text }),
    traits: z.object({ faults: texts, services: texts, functions: texts }),
  }).optional(),
  runs: count.optional(),
  operations: count,
  injections: count.optional(),
  seconds: count,
  faults,
  figures: z.record(text, z.number()).optional(),
  phenomena: z.record(text, z.object(probes)).optional(),
  run: text.optional(),
  elapsed: count,
});

const location = z.object({ directory: text, report: text, repeat: text }).optional();
const tracked = {
  id: text,
  state: z.enum(["new", "ongoing", "gone", "unconfirmed"]),
  headline: text,
  seen: z.object({ first: text, last: text, campaigns: count, trials: count }),
};

const night = z.object({ started: text, commit: Commit.optional() });

export const SummaryOutline = z.object({
  name: text,
  started: text,
  commit: Commit.optional(),
  overrides: z.array(text).optional(),
  state: z.enum([...validity.options, "broken"]),
  scope: ScopeOutline,
  stale: text.optional(),
  trend: z
    .object({
      nights: count,
      since: night.optional(),
      compared: list({ cell: text, figure: text }),
      uncompared: list({ cell: text, why: text }),
      slowdowns: list({
        cell: text,
        figure: z.enum(["failover", "outage", "latency", "latency-p99"]),
        before: count,
        after: count,
        between: z.tuple([night, night]),
        atWidest: z.tuple([night, night]).optional(),
      }),
    })
    .optional(),
  cells: list({
    id: text,
    state: text,
    toothless: z.array(text),
    tested: z.object({ system: text, settings: texts, faults: texts, checkers: texts }).optional(),
    figures: z
      .object({ runs: count, operations: count, faults: count, medians: z.record(text, count) })
      .optional(),
    report: text.optional(),
  }),
  findings: list({
    signature: text,
    since: text,
    cells: z.array(text),
    example: z.object({}),
    failed: z.object({}),
    tracked: list(tracked).optional(),
  }),
  tracked: list({
    ...tracked,
    signature: text,
    needs: text,
    cells: texts,
    also: list({ signature: text }).optional(),
    regressed: z.object({ gone: text }).optional(),
    appeared: z.object({ after: Commit.optional(), at: Commit }).optional(),
    bisection: Bisection.optional(),
    shrunk: location,
    stored: location,
  }).optional(),
  gone: z.array(text),
  broken: list({}),
  isolation: list({
    database: text,
    level: text,
    anomalies: z.record(z.enum(PHENOMENA), z.object({ result: text, ...probes })),
  }).optional(),
});

/** All of these throw UsageError. */
export function readJson(path: string, read: (file: string) => string = wholeText): unknown {
  try {
    return parseJson(read(path), path);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(
      `${path}: cannot be read: ${(error as NodeJS.ErrnoException).code ?? String(error)}`,
    );
  }
}

export function readResult(path: string): RunResult {
  const result = outlined<RunResult>(ResultOutline, readJson(path), path);
  return { ...result, nodeEnds: result.nodeEnds.map(withSignature) };
}

export function readCause(path: string): Cause {
  try {
    return outlined<Cause>(CauseOutline, readJson(path), path);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`${error.message}; delete the file, and the run opens without it`);
  }
}

export function parseJson(json: string, source: string): unknown {
  try {
    return JSON.parse(json);
  } catch (error) {
    throw new UsageError(`${source}: is not JSON: ${(error as Error).message.replace(/\s+/g, " ")}`);
  }
}

export function outlined<T>(outline: z.ZodType, value: unknown, source: string): T {
  parse(outline, value, `${source}: is damaged`);
  return value as T;
}

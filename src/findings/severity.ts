/** What a bug does and needs. An acceptance records that, so that it does not excuse another bug. */
import { z } from "zod";
import type { Anomaly } from "../../core/checker.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { pValue } from "../../core/statistics.ts";
import { nameOf } from "../../reports/explain/name.ts";
import { lasting, listed } from "../../reports/html/format.ts";
import { sorted } from "./traits.ts";

export const Size = z.object({
  /** How long an outage lasted, or by how much a limit in time was missed. */
  seconds: z.number().min(0).exactOptional(),
  /** How many writes, elements or events were lost or duplicated. */
  affected: z.number().min(0).exactOptional(),
});
export type Size = z.infer<typeof Size>;

const Share = z.object({ failed: z.int().min(0), runs: z.int().min(0) });
export type Share = z.infer<typeof Share>;

export const Severity = Size.extend({
  /** The runs of the suite's test that has shown the bug most often. */
  test: Share.optional(),
  /** The runs of the bug's own script. */
  script: Share.optional(),
  /** The signatures of the violations that have followed it. Without this field, any may follow. */
  followed: z.array(z.string()).readonly().optional(),
  /** Its failing runs passed without the faults of each of these lists. */
  needs: z.array(z.array(z.string()).readonly()).readonly().optional(),
});
export type Severity = z.infer<typeof Severity>;

/** The factor by which a failure has to be worse. */
const WORSE = 3;
/** A duration must also have grown by so many seconds. */
const LEAST_SECONDS = 1;
/** The chance that an unchanged share seems to have grown. */
const LEVEL = 0.001;

/** The size of the largest of these anomalies. Undefined if their facts give none. */
export function sizeOf(anomalies: readonly Anomaly[]): Size | undefined {
  return largest(
    anomalies.map(({ facts = {} }): Size => {
      const { elapsedNs = facts.waitedNs, affected } = facts;
      return {
        ...(isAmount(elapsedNs) && { seconds: Number((elapsedNs / SECOND).toPrecision(3)) }),
        ...(isAmount(affected) && { affected }),
      };
    }),
  );
}

function isAmount(value: unknown): value is number {
  return typeof value === "number" && Number.isFinite(value) && value >= 0;
}

export function largest(sizes: readonly (Size | undefined)[]): Size | undefined {
  const entries = Size.keyof().options.flatMap((field) => {
    const values = sizes.flatMap((size) => size?.[field] ?? []);
    return values.length === 0 ? [] : [[field, values.reduce((a, b) => Math.max(a, b))]];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** The worst of both, with the rates and needs of the `later` one if it has them. */
export function widened(earlier: Severity = {}, later: Severity = {}): Severity {
  const { test = earlier.test, script = earlier.script, needs = earlier.needs } = later;
  const followed = later.followed
    ? sorted([...(earlier.followed ?? []), ...later.followed])
    : earlier.followed;
  return { ...largest([earlier, later]), test, script, followed, needs };
}

/** Whether a share leaves room for a much larger share. */
export function canGrow({ failed, runs }: Share): boolean {
  return failed > 0 && WORSE * failed <= runs;
}

/** Says in what way a failure is much worse than the `accepted` failure, if it is. */
export function excessOf(
  accepted: Severity,
  { seconds, affected, test, script, followed = [] }: Severity,
): string | undefined {
  const { seconds: acceptedSeconds = Infinity, affected: acceptedCount = Infinity } = accepted;
  if (seconds && seconds > Math.max(WORSE * acceptedSeconds, acceptedSeconds + LEAST_SECONDS))
    return `it lasts ${lasting(seconds * SECOND)}, and was accepted with ${lasting(acceptedSeconds * SECOND)}`;
  if (affected && affected >= WORSE * Math.max(1, acceptedCount))
    return `it affects ${affected} items, and was accepted with ${acceptedCount}`;
  const further = followed.filter((signature) => accepted.followed?.includes(signature) === false);
  if (further.length > 0)
    return `it is followed by ${listed([...new Set(further.map((signature) => nameOf({ signature })))])}, and was accepted without`;
  return growthOf("a test", accepted.test, test) ?? growthOf("its script", accepted.script, script);
}

function growthOf(subject: string, before: Share | undefined, now: Share | undefined): string | undefined {
  if (before === undefined || now === undefined || !canGrow(before)) return undefined;
  const [was, is] = [before, now].map(({ failed, runs }) => ({ times: failed, tries: runs }));
  const isLarger = now.failed * before.runs >= WORSE * before.failed * now.runs;
  return was && is && isLarger && pValue(was, is) < LEVEL
    ? `it fails ${now.failed} of ${now.runs} runs of ${subject}, and was accepted with ${before.failed} of ${before.runs}`
    : undefined;
}

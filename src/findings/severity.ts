/** How large and how frequent a failure is. An acceptance records that, so that it does not excuse a much worse bug. */
import { z } from "zod";
import type { Anomaly } from "../../core/checker.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { pValue } from "../../core/statistics.ts";
import { lasting } from "../../reports/html/format.ts";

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
});
export type Severity = z.infer<typeof Severity>;

/** The factors by which a failure has to be worse. Counts vary most between runs, since a fault may hit any batch. */
const WORSE = { seconds: 3, affected: 10, share: 3 };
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

/** Whether a share leaves room for a much larger share. */
export function canGrow({ failed, runs }: Share): boolean {
  return failed > 0 && WORSE.share * failed <= runs;
}

/** Says in what way a failure is much worse than the `accepted` failure, if it is. */
export function excessOf(
  accepted: Severity,
  { seconds, affected, test, script }: Severity,
): string | undefined {
  const { seconds: acceptedSeconds = Infinity, affected: acceptedCount = Infinity } = accepted;
  if (seconds && seconds > Math.max(WORSE.seconds * acceptedSeconds, acceptedSeconds + LEAST_SECONDS))
    return `it lasts ${lasting(seconds * SECOND)}, and was accepted with ${lasting(acceptedSeconds * SECOND)}`;
  if (affected && affected > WORSE.affected * Math.max(1, acceptedCount))
    return `it affects ${affected} items, and was accepted with ${acceptedCount}`;
  return growthOf("a test", accepted.test, test) ?? growthOf("its script", accepted.script, script);
}

function growthOf(subject: string, before: Share | undefined, now: Share | undefined): string | undefined {
  if (before === undefined || now === undefined || !canGrow(before)) return undefined;
  const [was, is] = [before, now].map(({ failed, runs }) => ({ times: failed, tries: runs }));
  const isLarger = now.failed * before.runs >= WORSE.share * before.failed * now.runs;
  return was && is && isLarger && pValue(was, is) < LEVEL
    ? `it fails ${now.failed} of ${now.runs} runs of ${subject}, and was accepted with ${before.failed} of ${before.runs}`
    : undefined;
}

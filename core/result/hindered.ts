/** A run whose nodes the tester's own machine has hindered, as with a full disk, says nothing about their liveness. */
import type { Anomaly, Verdict } from "../checker.ts";
import type { History } from "../history/history.ts";
import type { Nanos } from "../history/op.ts";

const OF_PROGRESS = ["liveness", "availability"];

/** Something that the nodes were denied. Many programs do without it, so it is a hindrance only if an outage follows. */
export interface Handicap {
  readonly since: Nanos;
  readonly reason: string;
  /** Set if the nodes may have lost durable data by it. It then excuses every later violation. */
  readonly losesData?: boolean;
}

type Events = Pick<History, "events">;

function follows(
  { since, losesData }: Handicap,
  { guarantee, time, witness }: Anomaly,
  { events }: Events,
): boolean {
  const isExcusable = losesData === true || OF_PROGRESS.includes(guarantee);
  return isExcusable && (time ?? events[Math.max(...witness)]?.time ?? Infinity) >= since;
}

/** The reason for `withHindrance`, if there is one. */
export function hindranceOf(
  {
    hindrance,
    handicap,
  }: { readonly hindrance?: string | undefined; readonly handicap?: Handicap | undefined },
  verdicts: readonly Verdict[],
  history: Events,
): string | undefined {
  if (hindrance !== undefined || handicap === undefined) return hindrance;
  const isNeeded = verdicts.some(({ anomalies }) =>
    anomalies.some((each) => follows(handicap, each, history)),
  );
  return isNeeded ? handicap.reason : undefined;
}

/**
 * Puts an unknown verdict about the hindrance first. Violations of safety stand, unless they follow a handicap that
 * loses data.
 */
export function withHindrance(
  verdicts: readonly Verdict[],
  reason: string | undefined,
  handicap?: Handicap,
  history: Events = { events: [] },
): readonly Verdict[] {
  if (reason === undefined) return verdicts;
  return [
    { checker: "machine", validity: "unknown", reason, checked: 0, anomalies: [] },
    ...verdicts.map((verdict): Verdict => {
      const anomalies = verdict.anomalies.filter(
        (each) => !OF_PROGRESS.includes(each.guarantee) && !(handicap && follows(handicap, each, history)),
      );
      if (anomalies.length === verdict.anomalies.length) return verdict;
      if (anomalies.length > 0) return { ...verdict, anomalies };
      return { ...verdict, validity: "unknown", reason: "the machine has hindered the nodes", anomalies };
    }),
  ];
}

/** A run whose nodes the tester's own machine has hindered, as with a full disk, says nothing about their liveness. */
import type { Verdict } from "../checker.ts";
import type { History } from "../history/history.ts";
import type { Nanos } from "../history/op.ts";

const OF_PROGRESS = ["liveness", "availability"];

/** Something that the nodes were denied. Many programs do without it, so it is a hindrance only if an outage follows. */
export interface Handicap {
  readonly since: Nanos;
  readonly reason: string;
}

/** The reason for `withHindrance`, if there is one. */
export function hindranceOf(
  {
    hindrance,
    handicap,
  }: { readonly hindrance?: string | undefined; readonly handicap?: Handicap | undefined },
  verdicts: readonly Verdict[],
  { events }: Pick<History, "events">,
): string | undefined {
  if (hindrance !== undefined || handicap === undefined) return hindrance;
  const follows = verdicts
    .flatMap(({ anomalies }) => anomalies)
    .filter(({ guarantee }) => OF_PROGRESS.includes(guarantee))
    .some(({ time, witness }) => (time ?? events[Math.max(...witness)]?.time ?? Infinity) >= handicap.since);
  return follows ? handicap.reason : undefined;
}

/** Puts an unknown verdict about the hindrance first. Only violations of safety stand, since no hindrance excuses them. */
export function withHindrance(verdicts: readonly Verdict[], reason: string | undefined): readonly Verdict[] {
  if (reason === undefined) return verdicts;
  return [
    { checker: "machine", validity: "unknown", reason, checked: 0, anomalies: [] },
    ...verdicts.map((verdict): Verdict => {
      const anomalies = verdict.anomalies.filter(({ guarantee }) => !OF_PROGRESS.includes(guarantee));
      if (anomalies.length === verdict.anomalies.length) return verdict;
      if (anomalies.length > 0) return { ...verdict, anomalies };
      return { ...verdict, validity: "unknown", reason: "the machine has hindered the nodes", anomalies };
    }),
  ];
}

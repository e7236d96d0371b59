/**
 * One leader at a time, by the effects that leaders have. That the effects of two terms interleave proves nothing: a
 * call may be delayed for any time. But a leader that names an effect as `after` checked its leadership after that
 * effect, so its term lasted from before its first effect until after that one.
 */
import type { Checker, Excused, Verdict } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import type { ServiceNodes } from "../../core/plan/services.ts";
import { toldApart } from "../../core/runtime/distinct-times.ts";
import { SECOND, seconds } from "../../core/runtime/runtime.ts";
import { Findings } from "../findings.ts";
import { shown } from "../properties/property.ts";
import { isLedAfterHealing, termsIn, vacancyIn } from "./leaderless.ts";
import { unobservedIn } from "./unobserved.ts";

/** One period of leadership, by the ids of effects. */
export type Term = {
  readonly term: Json;
  /** Its first effect. */
  readonly first: number;
  /** The latest effect after which its leader still led; 0 if it named none. */
  readonly after: number;
  /** Its latest effect, if that was recorded. */
  readonly last?: number;
  /** Set if its effects may be those of a second leader, which they do not prove. */
  readonly doubt?: keyof typeof DOUBTS;
};

const DOUBTS = {
  shared:
    "was sent by two loops at once, which may be two leaders; put the program's name into the term, and let each call await the one before",
  unproven:
    "kept having effects without after while another term led, so it may be a second leader; let each call name the id in the previous response as after",
} as const;

/** How long an election may stay without a leader while there is no fault, unless the workload's options say otherwise. */
export const LONGEST_VACANCY: Nanos = 60 * SECOND;

const UNLED: Excused = {
  guarantee: "liveness",
  unit: "recoveries",
  checked: 0,
  causes: { "the run ended before a leader had new effects": 1 },
  remedy: "Let the leader send { term, after } in a loop.",
};

/** Every operation returns all terms so far. */
export function oneLeaderWith(within: Nanos, services: readonly ServiceNodes[] = []): Checker {
  return { name: "one-leader", check: (history) => check(history, within, services) };
}

export const oneLeader: Checker = oneLeaderWith(LONGEST_VACANCY);

function check(history: History, within: Nanos, services: readonly ServiceNodes[]): Verdict {
  const findings = new Findings();
  const reads = history.client.filter(({ type }) => type === "ok");
  let checked = 0;
  for (const read of reads) {
    const terms = termsIn(read);
    checked = Math.max(checked, terms.filter(({ after }) => after > 0).length);
    const [older, newer] = overlapping(terms) ?? [];
    if (older === undefined || newer === undefined) continue;
    const [a, b] = [shown(older.term), shown(newer.term)];
    findings.add(
      "overlapping terms",
      "one leader at a time",
      [read.invokeIndex, read.completeIndex],
      () =>
        `term ${a} had effect ${older.first} and still led after effect ${older.after}, but term ${b} had effect ${newer.first} and led after effect ${newer.after}.`,
      { against: undefined, term: older.term, otherTerm: newer.term },
    );
    break;
  }
  const vacancy = vacancyIn(history, within);
  if (vacancy !== undefined)
    findings.add(
      "leaderless election",
      "liveness: progress",
      [vacancy.first.completeIndex, vacancy.last.completeIndex],
      () =>
        `no leader had an effect from ${seconds(vacancy.first.completeTime, 1)} to ${seconds(vacancy.last.invokeTime, 1)}, although no fault was in force for the last ${toldApart(vacancy.elapsed, within)[0]}. If your election may take that long, raise workloadOptions.withinMs.`,
      { elapsedNs: vacancy.elapsed, limitNs: within },
    );
  const unobserved = unobservedIn(history, services);
  const doubted = reads.flatMap((read) => termsIn(read).find(({ doubt }) => doubt) ?? []).at(0);
  const verdict = findings.verdict("one-leader", checked, "terms", {
    reads: findings.anomalies[0]?.name === "overlapping terms" ? reads : [],
    doubt: doubted?.doubt ? `term ${shown(doubted.term)} ${DOUBTS[doubted.doubt]}` : unobserved?.doubt,
    // The clients read only the effects service, so their success says nothing about the liveness of the election.
    ...(isLedAfterHealing(history) === false && { excused: [UNLED] }),
  });
  if (checked === 0) return { ...verdict, reason: "no leader sent { term, after }, so nothing was tested" };
  return unobserved && verdict.validity === "valid"
    ? { ...verdict, notCompared: [unobserved.omission] }
    : verdict;
}

/** Two terms of which each began before the other ended. */
export function overlapping<Span extends Pick<Term, "first" | "after">>(
  terms: readonly Span[],
): readonly [Span, Span] | undefined {
  for (const [i, newer] of terms.entries()) {
    const older = terms.slice(0, i).find(({ first, after }) => after >= newer.first && newer.after >= first);
    if (older !== undefined) return [older, newer];
  }
  return undefined;
}

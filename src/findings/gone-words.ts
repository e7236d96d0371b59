/** What `repro` says of the runs behind its answer. Each function returns whole sentences, one for each line. */
import { counted, listed } from "../../reports/html/format.ts";
import { commitName } from "../store/commit.ts";
import type { Answer, HuntEvidence } from "./gone.ts";
import { ASSUMED_SHARE } from "./reproducer.ts";

/** How many faults, and how many other violations, are named. */
const MOST_NAMED = { faults: 8, violations: 3 };

/** Of a script that has passed often enough, or that no longer applies. */
export function passesSentence({ counted: passes, rate, explored }: Answer): string {
  if (explored !== undefined) return "Its script no longer applies, so the listed cases ran in its place.";
  const { failed, runs, commit } = rate;
  const before =
    failed === 0
      ? `How often it failed was never measured, so 1 in ${1 / ASSUMED_SHARE} is assumed.`
      : `${commit ? `At commit ${commitName(commit)}` : "Before the fix"}, it failed in ${failed} of ${runs}.`;
  return `Its script passed ${counted(passes, "run")}. ${before}`;
}

/** What the hunt has done, or why none ran, and the other violations. */
export function huntSentences(answer: Answer): string[] {
  const { state, hunt, whyNoHunt, foundIn, isKept, counted: passes } = answer;
  const others = otherSentences(answer);
  if (foundIn === "an earlier hunt")
    return ["A script that an earlier hunt of repro has found still breaks the same guarantee.", ...others];
  if (foundIn !== undefined && hunt !== undefined)
    return [
      `Its script passed ${counted(passes, "run")}, but a hunt broke the same guarantee after ${sizeOf(hunt)}.`,
      ...(isKept ? ["The next repro tries this new script first."] : []),
      ...others,
    ];
  if (hunt !== undefined) return [...ofCleanHunt(hunt, state === "gone"), ...others];
  const isPass = state === "gone" && whyNoHunt !== undefined;
  return [...(isPass ? [`No hunt looked for a partial fix, since ${whyNoHunt}.`] : []), ...others];
}

function ofCleanHunt(hunt: HuntEvidence, isGone: boolean): string[] {
  const { cases, trials, valid, invalid, workload, faults, untriedFaults, hasNamedFaults, cutShort } = hunt;
  const undecided = cases + trials - valid - invalid;
  const rest = faults.length - MOST_NAMED.faults;
  const named = rest > 1 ? [...faults.slice(0, MOST_NAMED.faults), `${rest} more`] : faults;
  return [
    `A hunt of ${sizeOf(hunt)} with the workload ${workload} did not break the same guarantee${isGone ? " either" : ""}.`,
    [
      faults.length === 0 ? "No fault took effect in that hunt." : `Its faults were ${listed(named)}.`,
      ...(untriedFaults.length > 0 ? [`It did not test ${listed(untriedFaults)}.`] : []),
      ...(undecided > 0 ? [`${counted(undecided, "run")} had no verdict.`] : []),
    ].join(" "),
    ...(hasNamedFaults
      ? ["It could draw only the faults that you named, since the system does not declare swarm.faults."]
      : []),
    ...(cutShort
      ? [
          `${cutShort.by} cut it short of up to ${cutShort.wholeRuns} runs, so it may have missed a partial fix.`,
        ]
      : []),
  ];
}

function sizeOf({ cases, trials }: HuntEvidence): string {
  const parts = [cases > 0 && counted(cases, "case"), trials > 0 && counted(trials, "random trial")];
  return parts.filter(Boolean).join(" and ") || "no run";
}

function otherSentences({ otherViolations = [] }: Answer): string[] {
  const known = otherViolations.flatMap(({ finding }) => finding ?? []);
  const fresh = otherViolations.filter(({ finding }) => finding === undefined);
  const rest = fresh.length - MOST_NAMED.violations;
  return [
    ...(known.length > 0 ? [`Other findings showed too, and do not count here: ${listed(known)}.`] : []),
    ...fresh
      .slice(0, MOST_NAMED.violations)
      .map(
        ({ signature, report }) => `Another guarantee broke: ${signature}${report ? `; see ${report}` : ""}`,
      ),
    ...(rest > 0 ? [`--json lists ${counted(rest, "more violation")}.`] : []),
  ];
}

/** The fields that `--json` has of the hunt. */
export function huntJson({ hunt, whyNoHunt, foundIn, otherViolations }: Answer): object {
  return { hunt, whyNoHunt, foundIn, otherViolations };
}

/** What `repro` says of the runs behind its answer. Each function returns whole sentences, one for each line. */
import { counted, listed } from "../../reports/html/format.ts";
import { commitName } from "../store/commit.ts";
import type { Answer, HuntEvidence } from "./gone.ts";
import { ASSUMED_SHARE } from "./reproducer.ts";

/** How many faults, and how many other violations, are named. */
const MOST_NAMED = { faults: 8, violations: 3 };

/** Of a script that has passed often enough, or that no longer applies. */
export function passesSentence({ counted: passes, rate, explored }: Answer): string {
  if (explored !== undefined)
    return "The steps that showed the bug no longer fit the code, so the hunt's systematic cases ran instead.";
  const { failed, runs, commit } = rate;
  const before =
    failed === 0
      ? `How often they failed was never measured, so 1 run in ${1 / ASSUMED_SHARE} is assumed.`
      : `${commit ? `At commit ${commitName(commit)}` : "When the bug was last seen"}, they failed in ${failed} of ${runs}.`;
  return `The steps that showed the bug passed ${counted(passes, "run")}. ${before}`;
}

/** What the hunt has done, or why none ran, and the other violations. */
export function huntSentences(answer: Answer): string[] {
  const { state, hunt, whyNoHunt, foundIn, isKept, newFailure, counted: passes } = answer;
  const others = otherSentences(answer);
  if (newFailure !== undefined)
    return [
      `The steps that showed the bug passed ${counted(passes, "run")}, but a new failure was found: ${newFailure.signature}.`,
      "No open or accepted finding explains it. If your change did not cause it, run a hunt to record it as a finding.",
      ...(isKept ? ["The next repro begins with the run that failed."] : []),
      ...others,
    ];
  if (foundIn === "an earlier hunt")
    return ["The steps that an earlier repro found in its hunt still break the same guarantee.", ...others];
  if (foundIn !== undefined && hunt !== undefined)
    return [
      `The steps that showed the bug passed ${counted(passes, "run")}, but a hunt broke the same guarantee after ${sizeOf(hunt)}.`,
      ...(isKept ? ["The next repro tries these new steps first."] : []),
      ...others,
    ];
  if (hunt !== undefined) return [...ofCleanHunt(hunt, state === "gone"), ...others];
  const isPass = state === "gone" && whyNoHunt !== undefined;
  return [
    ...(isPass ? [`The fix may be partial: no hunt looked for other ways to fail, since ${whyNoHunt}.`] : []),
    ...others,
  ];
}

function ofCleanHunt(hunt: HuntEvidence, isGone: boolean): string[] {
  const { cases, trials, valid, invalid, workload, faults, untriedFaults, hasNamedFaults, cutShort } = hunt;
  const undecided = cases + trials - valid - invalid;
  const rest = faults.length - MOST_NAMED.faults;
  const named = rest > 1 ? [...faults.slice(0, MOST_NAMED.faults), `${rest} more`] : faults;
  return [
    `A hunt of ${sizeOf(hunt)} with the workload ${workload} did not break the same guarantee${isGone ? " either" : ""}.`,
    [
      faults.length === 0 ? "No fault took effect in that hunt." : `The hunt injected ${listed(named)}.`,
      ...(untriedFaults.length > 0 ? [`It did not test ${listed(untriedFaults)}.`] : []),
      ...(undecided > 0 ? [`${counted(undecided, "run")} had no verdict.`] : []),
    ].join(" "),
    ...(hasNamedFaults
      ? [
          "The hunt used only the faults that you named. To try more, list the faults that the system survives in its swarm.faults.",
        ]
      : []),
    ...(cutShort
      ? [
          `${cutShort.by} ended the hunt early, so it may have missed a partial fix. A whole hunt has up to ${cutShort.wholeRuns} runs.`,
        ]
      : []),
  ];
}

function sizeOf({ cases, trials }: HuntEvidence): string {
  const parts = [cases > 0 && counted(cases, "case"), trials > 0 && counted(trials, "random run")];
  return parts.filter(Boolean).join(" and ") || "no run";
}

function otherSentences({ otherViolations = [], newFailure }: Answer): string[] {
  const known = otherViolations.flatMap(({ finding }) => finding ?? []);
  const fresh = otherViolations.filter((each) => each.finding === undefined && each !== newFailure);
  const rest = fresh.length - MOST_NAMED.violations;
  return [
    ...(known.length > 0 ? [`Other findings showed too, and do not count here: ${listed(known)}.`] : []),
    ...fresh
      .slice(0, MOST_NAMED.violations)
      .map(({ signature, report }) => `Another new failure: ${signature}${report ? `; see ${report}` : ""}`),
    ...(rest > 0 ? [`--json lists ${counted(rest, "more violation")}.`] : []),
  ];
}

/** The fields that `--json` has of the hunt. */
export function huntJson({ hunt, whyNoHunt, foundIn, otherViolations, newFailure }: Answer): object {
  return { hunt, whyNoHunt, foundIn, otherViolations, newFailure };
}

/** What `repro` says of the runs behind its answer, as labelled lines. */
import { counted, listed } from "../../reports/html/format.ts";
import { commitName } from "../store/commit.ts";
import type { Answer, HuntEvidence } from "./gone.ts";
import { ASSUMED_SHARE } from "./reproducer.ts";
import { lapsedInWords, undecidedSteps } from "./words.ts";

/** A line without text is not printed. */
type Line = readonly [label: string, text: string];

export const UNFIT = "no longer fits the code, so the hunt's systematic cases ran instead";

/** What the runs of the bug's own script have shown. */
export function scriptLines(answer: Answer): Line[] {
  const {
    state,
    foundIn,
    newFailure,
    runs,
    counted: passes,
    needed,
    isFallback,
    isUnderLoad,
    why = "",
  } = answer;
  const isUndecided = state === "unknown" && newFailure === undefined;
  const fallback = isFallback ? `the bug's ${undecidedSteps(answer)}, so other steps ran` : "";
  const outcome = (): string => {
    if (state === "gone" && answer.explored !== undefined) return UNFIT;
    if (state === "gone")
      return `passed ${passes} of ${counted(passes, "run")}${lapsedInWords(answer)}; ${before(answer)}`;
    if (isUndecided)
      return needed > 0 ? `passed ${passes} of the ${needed} runs that it needs; ${before(answer)}` : "";
    if (foundIn !== undefined) return passes > 0 ? `passed ${counted(passes, "run")}` : "";
    if (newFailure !== undefined) return `failed in another way within ${counted(runs, "run")}`;
    const how = isUnderLoad ? "its faults failed under random load" : "failed";
    return `${how} in run ${runs}${answer.rate.failed > 0 ? `; ${before(answer)}` : ""}`;
  };
  return [
    ["Why", isUndecided ? why : ""],
    ["Script", outcome()],
    ["Warning", fallback],
  ];
}

function before({ rate: { failed, runs, commit } }: Answer): string {
  if (failed === 0) return `its rate is not recorded, so 1 failure in ${1 / ASSUMED_SHARE} runs is assumed`;
  return `${commit ? `at commit ${commitName(commit)}` : "with the bug"}, it failed ${failed} of ${runs}`;
}

/** What the hunt has done, or why none ran, and the other violations. */
export function huntLines(answer: Answer, isVerbose = false): Line[] {
  const { state, hunt, whyNoHunt, foundIn, isKept, newFailure, unrepeatedOn, otherViolations = [] } = answer;
  const known = otherViolations.flatMap(({ finding }) => finding ?? []);
  const lines: (Line | false | undefined)[] = [
    foundIn === "an earlier hunt" && ["Hunt", "the steps that an earlier repro has kept still fail"],
    foundIn &&
      hunt && [
        "Hunt",
        `a hunt has found a violation within ${counted(hunt.cases + hunt.trials, "run")}, so the fix is partial or there is another bug`,
      ],
    newFailure && [
      "Changed",
      `the violation is another one, which no finding explains: ${newFailure.signature}`,
    ],
    ...(hunt && !foundIn ? ofCleanHunt(hunt, state === "gone", isVerbose) : []),
    state === "gone" &&
      whyNoHunt !== undefined && ["Warning", `no hunt ran, since ${whyNoHunt}, and a partial fix can pass`],
    unrepeatedOn !== undefined && [
      "Warning",
      `nights will not repeat this run on the backend ${unrepeatedOn}, so test your fix with this command`,
    ],
    isKept && ["Stored", "later tests of this bug run these steps too"],
    known.length > 0 && ["Ignored", `the violations of ${listed(known)}`],
  ];
  return lines.filter((line) => typeof line === "object");
}

function ofCleanHunt(hunt: HuntEvidence, isPass: boolean, isVerbose: boolean): Line[] {
  const { cases, trials, passed, injections, untriedFaults, hasNamedFaults, cutShort, seconds } = hunt;
  const runs = passed.cases + passed.trials;
  if (runs === 0) return [];
  const faults = Object.entries(injections).sort(([, a], [, b]) => b - a);
  const total = faults.reduce((sum, [, count]) => sum + count, 0);
  const uncounted = cases + trials - runs;
  const size = `${counted(runs, hunt.isOnlySimulated ? "simulated run" : "run")} with ${counted(total, "fault")}`;
  const limit = cutShort
    ? `${cutShort.by} ended the hunt early, and a partial fix can pass`
    : `a partial fix can pass; to search for longer, add --budget ${Math.max(30, Math.ceil(seconds / 20))}m`;
  const named = "the hunt had only the faults that found the bug; to try more, list them in swarm.faults";
  return [
    [
      "Hunt",
      `${size} found no variant of the bug${uncounted > 0 ? `; ${uncounted} more did not count` : ""}`,
    ],
    ["Faults", isVerbose ? faults.map(([fault, count]) => `${fault} x${count}`).join(", ") : ""],
    ["Warning", untriedFaults.length > 0 ? `the hunt did not test ${listed(untriedFaults)}` : ""],
    ["Warning", hasNamedFaults ? named : ""],
    ["Warning", isPass ? limit : ""],
  ];
}

/** The fields that `--json` has of the hunt. */
export function huntJson({ hunt, whyNoHunt, foundIn, otherViolations, newFailure }: Answer): object {
  return { hunt, whyNoHunt, foundIn, otherViolations, newFailure };
}

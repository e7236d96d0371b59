/** What `repro` says of the runs behind its answer. Each function returns whole sentences, one for each line. */
import { counted, listed } from "../../reports/html/format.ts";
import { commitName } from "../store/commit.ts";
import type { Answer, HuntEvidence } from "./gone.ts";
import { ASSUMED_SHARE } from "./reproducer.ts";
import { lapsedInWords, rateInWords, undecidedSteps } from "./words.ts";

/** How many faults, and how many other violations, are named. */
const MOST_NAMED = { faults: 5, violations: 3 };

/** Of a script that has passed often enough, or that no longer applies. */
export function passesSentence(answer: Answer): string {
  const { counted: passes, rate, explored, isFallback } = answer;
  if (explored !== undefined)
    return "The steps that showed the bug no longer fit the code, so the hunt's systematic cases ran instead.";
  const { failed, runs, commit } = rate;
  const before =
    failed === 0
      ? `Their rate with other seeds and timings is not recorded, so 1 failure in ${1 / ASSUMED_SHARE} runs is assumed.`
      : `${commit ? `At commit ${commitName(commit)}` : "When the bug was last seen"}, they failed in ${failed} of ${runs}.`;
  const subject = isFallback
    ? `The bug's ${undecidedSteps(answer)}. Other steps that showed the bug`
    : "The steps that showed the bug";
  return `${subject} passed ${counted(passes, "run")}${lapsedInWords(answer)}. ${before}`;
}

/** Of a script that has failed. A run shows only a symptom, which a second bug may have too. */
export function failureSentences(answer: Answer): string[] {
  const { runs, rate, isFallback, isUnderLoad } = answer;
  const what = isUnderLoad ? "faults under random load" : "steps";
  return [
    isFallback
      ? `the bug's ${undecidedSteps(answer)}, but another of its plans broke the same guarantee in run ${runs}`
      : `the bug's ${what} broke the same guarantee again in run ${runs}${rate.failed > 0 ? `; ${rateInWords(rate)}` : ""}`,
    "if you have fixed the bug, either the fix is partial, or these steps also show another bug",
  ];
}

/** What the hunt has done, or why none ran, and the other violations. */
export function huntSentences(answer: Answer): string[] {
  const { state, hunt, whyNoHunt, foundIn, isKept, newFailure, counted: passes } = answer;
  const others = [...unrepeatedSentences(answer), ...otherSentences(answer)];
  if (newFailure !== undefined)
    return [
      `The steps that showed the bug passed ${counted(passes, "run")}, but a new failure was found: ${newFailure.signature}.`,
      "No open or accepted finding explains it. If your change did not cause it, run a hunt to record it as a finding.",
      ...(isKept ? ["The next repro begins with the run that failed."] : []),
      ...others,
    ];
  if (foundIn === "an earlier hunt")
    return ["Further steps that are stored with this finding still break the same guarantee.", ...others];
  if (foundIn !== undefined && hunt !== undefined)
    return [
      `The steps that showed the bug passed ${counted(passes, "run")}, but a hunt broke the same guarantee within ${counted(hunt.cases + hunt.trials, "run")}.`,
      "Either the fix is partial, or this is another bug that no finding records.",
      ...(isKept ? ["The next repro tries these new steps first."] : []),
      ...others,
    ];
  if (state === "there" && isKept) return ["Later nights also repeat the run that has failed.", ...others];
  if (hunt !== undefined) return [...ofCleanHunt(hunt, state === "gone"), ...others];
  const isPass = state === "gone" && whyNoHunt !== undefined;
  return [
    ...(isPass ? [`The fix may be partial: no hunt looked for other ways to fail, since ${whyNoHunt}.`] : []),
    ...others,
  ];
}

function unrepeatedSentences({ unrepeatedOn }: Answer): string[] {
  return unrepeatedOn === undefined
    ? []
    : [
        `Nights will not repeat this run on the backend ${unrepeatedOn}, so a night can pass although the failure remains. Test your fix with this command.`,
      ];
}

function ofCleanHunt(hunt: HuntEvidence, isPass: boolean): string[] {
  const { cases, trials, passed, injections, untriedFaults, hasNamedFaults, cutShort, seconds } = hunt;
  const uncounted = cases + trials - passed.cases - passed.trials;
  const sizes = [
    ...(passed.trials > 0 ? [counted(passed.trials, "random run")] : []),
    ...(passed.cases > 0 ? [counted(passed.cases, "scripted run")] : []),
  ];
  if (sizes.length === 0) return [];
  const where = hunt.isOnlySimulated ? " in the simulator" : "";
  const gaps = [
    ...(untriedFaults.length > 0 ? [`Not tested: ${listed(untriedFaults)}.`] : []),
    ...(uncounted > 0
      ? [
          `Not counted: ${counted(uncounted, "run")} in which no fault took effect, or whose verdict was not valid.`,
        ]
      : []),
  ];
  const longer = `--budget ${Math.max(30, Math.ceil((3 * seconds) / 60))}m`;
  const remedy = cutShort
    ? `${cutShort.by} ended the hunt early; raise it to search for longer.`
    : `To search for longer, use ${longer}.`;
  return [
    `${listed(sizes)}${where} did not break the same guarantee${isPass ? " either" : ""}.`,
    faultsSentence(injections),
    ...gaps,
    ...(hasNamedFaults
      ? [
          "The hunt kept to the faults of the test or command that found the bug. To try more, list the faults that the system survives in its swarm.faults.",
        ]
      : []),
    ...(isPass ? [`A partial fix can pass this check. ${remedy}`] : []),
  ];
}

function faultsSentence(injections: HuntEvidence["injections"]): string {
  const all = Object.entries(injections).sort(([, a], [, b]) => b - a);
  if (all.length === 0) return "No fault took effect in those runs.";
  const total = (some: typeof all): number => some.reduce((sum, [, count]) => sum + count, 0);
  const named = all.slice(0, MOST_NAMED.faults).map(([fault, count]) => `${fault} x${count}`);
  const rest = total(all.slice(MOST_NAMED.faults));
  return `${counted(total(all), "fault")} took effect: ${listed(rest > 0 ? [...named, `${rest} more`] : named)}.`;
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

/** What one run showed, under names that stay the same across runs, workloads and faults. */

import { z } from "zod";
import { classOf } from "../../checkers/classes.ts";
import { detailOf, withoutData } from "../../checkers/details.ts";
import { type Anomaly, familyOf, precedence } from "../../core/checker.ts";
import { fields, strings as listIn } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Json } from "../../core/history/op.ts";
import { probeResponses } from "../../core/history/probed.ts";
import { ASSERTIONS } from "../../core/result/assertions/verdict.ts";
import { DURABILITY, Failure, isSeen, LIVENESS } from "../../core/result/failure.ts";
import { CRASH, type NodeEnd, withSignature } from "../../core/result.ts";
import type { Run } from "../../core/runner/run.ts";
import { crashMessage, isOfProgram, logMessage } from "./last-words.ts";
import { largest, Size, sizeOf } from "./severity.ts";
import { serviceOf, sorted } from "./traits.ts";

export const ViolationFields = z.object({
  /** "checker: anomaly"; a crash or a fatal log entry is named by its own signature. */
  signature: z.string(),
  /** What tells it from other violations of its signature, such as the message of a check without its data. */
  detail: z.string().exactOptional(),
  /**
   * The kinds that it had in earlier releases, whose details said less.
   *
   * @hidden
   */
  formerKinds: z.array(z.string()).readonly().exactOptional(),
  /**
   * The error with which the system refused to serve, without its data.
   *
   * @hidden
   */
  error: z.string().exactOptional(),
  /**
   * If the system did not recover: whether "nodes" never became ready, or "operations" kept failing.
   *
   * @hidden
   */
  unserved: z.string().exactOptional(),
  /**
   * The operations that kept failing, unless all of them did.
   *
   * @hidden
   */
  stalled: z.array(z.string()).readonly().exactOptional(),
  /** The same violation in the shrinker's terms. */
  failure: Failure,
  summary: z.string(),
  /** The kinds of request that were served wrongly, if the checker names them. */
  requests: z.array(z.string()).readonly().exactOptional(),
  /** How long it lasted, or how much it affected, if the checker says so. */
  size: Size.exactOptional(),
  /**
   * The signatures of the violations that followed from it in the same run.
   *
   * @hidden
   */
  consequences: z.array(z.string()).readonly().exactOptional(),
});
export interface Violation extends Readonly<z.infer<typeof ViolationFields>> {}
export const Violation: z.ZodType<Violation> = ViolationFields;

type Checked = Pick<Run, "result" | "history">;

/** One crash or anomaly of a result. */
interface Instance {
  readonly violation: Violation;
  readonly end?: NodeEnd;
  readonly anomaly?: Anomaly;
}

const LOGS = "logs";
const BROKEN_CONNECTION = "broken connection";

export function signatureOf({ checker, anomaly }: Failure): string {
  return `${checker}: ${anomaly}`;
}

/** Whether `name`, as "checker: anomaly", covers a signature, which may add the site of a crash or a log entry. */
export function isNamed(
  { signature, formerKinds = [] }: Pick<Violation, "signature" | "formerKinds">,
  name: string,
): boolean {
  if (name.startsWith(`${LOGS}: `)) return signature.startsWith(`${LOGS}: `);
  if (signature === name || !name.startsWith(`${CRASH}: `)) return signature === name;
  return signature.startsWith(`${name} in `) || formerKinds.some((kind) => kind.startsWith(`${name} (`));
}

/** Violations of one kind may be one bug. */
export function kindOf({ signature, detail }: { signature: string; detail?: string | undefined }): string {
  return detail === undefined ? signature : `${signature} (${detail})`;
}

/** The violations of a run, one of each kind. Those that follow from another are left out, unless `withConsequences`. */
export function violationsOf(run: Checked, withConsequences = false): readonly Violation[] {
  const all = instancesIn(run);
  const causes = new Map(all.map((each) => [each, withConsequences ? undefined : causeOf(each, all, run)]));
  const own = all.filter((each) => causes.get(each) === undefined);
  return [...groupBy(own, ({ violation }) => kindOf(violation)).values()].map((same) => {
    const requests = same.flatMap(({ anomaly }) =>
      typeof anomaly?.facts?.request === "string" ? anomaly.facts.request : [],
    );
    const following = all.filter((each) => same.some((cause) => causes.get(each) === cause));
    const size = sizeOf([...same, ...following].flatMap(({ anomaly }) => anomaly ?? []));
    const { stalled: _, ...violation } = (same[0] as Instance).violation;
    const stalled = stalledIn(same.map((each) => each.violation));
    // The last log entry of a crash, and the connections that it breaks, are the crash itself.
    const consequences = following.flatMap(({ violation: { failure, signature } }) =>
      failure.checker === LOGS || failure.anomaly === BROKEN_CONNECTION ? [] : signature,
    );
    return {
      ...violation,
      ...(consequences.length > 0 && { consequences: sorted(consequences) }),
      ...(requests.length > 0 && { requests: sorted(requests) }),
      ...(stalled && { stalled }),
      ...(size && { size }),
    };
  });
}

/** The operations that kept failing in any of the violations. Undefined if none did, or all did. */
export function stalledIn(violations: readonly Violation[]): string[] | undefined {
  const lists = violations.filter(({ unserved }) => unserved === "operations").map(({ stalled }) => stalled);
  return lists.length === 0 || lists.includes(undefined)
    ? undefined
    : sorted(lists.flatMap((each) => each ?? []));
}

/** The first of two violations of one kind, with the larger size and with whatever came after either of them. */
export function folded(first: Violation, other: Violation): Violation {
  const size = largest([first.size, other.size]);
  const consequences = sorted([first, other].flatMap((each) => each.consequences ?? []));
  return {
    ...first,
    ...(size && { size }),
    ...(consequences.length > 0 && { consequences }),
  };
}

/** The crashes and anomalies of the result that belong to these violations, or follow from them. */
export function partsOf(run: Checked, violations: readonly Violation[]): readonly (Anomaly | NodeEnd)[] {
  const [all, kinds] = [instancesIn(run), violations.map(kindOf)];
  return all
    .filter((each) => kinds.includes(kindOf((causeOf(each, all, run) ?? each).violation)))
    .flatMap(({ anomaly, end }) => anomaly ?? end ?? []);
}

/** Whether its signature names the place in the system's code: a crash, or a fatal log entry. */
export function namesSite({ checker }: Pick<Failure, "checker">): boolean {
  return checker === CRASH || checker === LOGS;
}

/** Whether it is a rule of the system's protocol, which is checked at the step that breaks it. */
export function isInvariant(failure: Failure): boolean {
  return !isSeen(failure.checker) && !namesSite(failure) && failure.checker !== ASSERTIONS;
}

/** Whether two checkers report the same standard anomaly, whatever each of them calls it. */
export function areSynonyms(a: string, b: string): boolean {
  const [first, second] = [a, b].map((signature) => {
    const [checker, ...rest] = signature.split(": ");
    return { checker, standard: classOf(rest.join(": ")) };
  });
  return first?.checker !== second?.checker && first?.standard === second?.standard;
}

/** The first is the one that the result's summary names. */
function instancesIn({ result, history }: Checked): readonly Instance[] {
  if (result.validity !== "invalid") return [];
  const named = (failure: Failure, summary: string) => ({
    signature: signatureOf(failure),
    failure,
    summary,
  });
  let strings: ReadonlySet<string> | undefined;
  const data = (): ReadonlySet<string> =>
    (strings ??= new Set(
      [...history.client, ...probeResponses(history)].flatMap(({ input, output }) =>
        stringsIn([input, output ?? null]),
      ),
    ));
  const crashes = result.nodeEnds
    .filter(({ kind }) => kind === "crash")
    .map((end): Instance => ({ end, violation: crashViolation(end, data()) }));
  const invalid = result.verdicts.filter(({ validity }) => validity === "invalid");
  const anomalies = invalid
    .flatMap(({ checker, anomalies }) => anomalies.map((anomaly) => ({ checker, anomaly })))
    .sort((a, b) => precedence(a.anomaly) - precedence(b.anomaly))
    .map(({ checker, anomaly }, i): Instance => {
      const { name, explanation, facts } = anomaly;
      const violation = named(
        { checker, anomaly: name },
        i + crashes.length === 0 ? result.summary : explanation,
      );
      if (checker === LOGS) {
        const entry = { ...violation, signature: `${LOGS}: ${facts?.signature ?? name}` };
        return { anomaly, violation: saying(logMessage(`${facts?.line ?? ""}`, data()), entry) };
      }
      const quotes = (facts?.property ?? facts?.errorBody) !== undefined;
      const detail = detailOf(facts, quotes ? data() : undefined);
      const error = LIVENESS.has(checker) && (facts?.probeError ?? facts?.lastError ?? facts?.error);
      // The probes at the end of a run have an anomaly for each operation.
      const stalled = name === "no recovery" ? listIn(facts?.stalled ?? [facts?.signature ?? null]) : [];
      const formerKinds = (facts?.formerly as [string, string][] | undefined)?.map(([former, its]) =>
        kindOf({ signature: signatureOf({ checker, anomaly: former }), detail: its }),
      );
      return {
        anomaly,
        violation: {
          ...violation,
          ...(detail !== undefined && { detail }),
          ...(typeof error === "string" && { error: withoutData(error.split("\n", 1)[0] as string, data()) }),
          ...(name === "no recovery" && { unserved: facts?.f === undefined ? "nodes" : "operations" }),
          ...(stalled.length > 0 && { stalled }),
          ...(formerKinds && { formerKinds }),
        },
      };
    });
  const unnamed = invalid
    .filter((verdict) => verdict.anomalies.length === 0)
    .map(({ checker, reason }) => ({ violation: named({ checker, anomaly: "invalid" }, reason) }));
  return [...crashes, ...anomalies, ...unnamed];
}

function crashViolation(end: NodeEnd, data: ReadonlySet<string>): Violation {
  const { signature: own, functions: [thrower] = [], signal, ...rest } = end;
  const { reason, node } = end;
  const failure = { checker: CRASH, anomaly: own ?? reason };
  const site = thrower === undefined || failure.anomaly.endsWith(` in ${thrower}`) ? "" : ` in ${thrower}`;
  const service = serviceOf(node);
  // Only an abort has a message, such as that of an assertion. Any other signal may come after any error in the log.
  const isSilent = thrower !== undefined && signal !== undefined && signal !== "SIGABRT";
  const violation = saying(isSilent ? undefined : crashMessage(reason, data), {
    signature: signatureOf(failure) + site,
    failure,
    summary: `Node ${node} crashed: ${reason}`,
    ...(service && { detail: service }),
  });
  if (thrower === undefined || !isOfProgram(reason)) return violation;
  // Earlier releases knew no function of a program's crash.
  const former = crashViolation(withSignature(signal || !own ? rest : { ...rest, signature: own }), data);
  return { ...violation, formerKinds: [kindOf(former), ...(former.formerKinds ?? [])] };
}

/** Adds the message of a crash or a log entry to its detail, as "SERVICE: MESSAGE". */
function saying(message: string | undefined, violation: Violation): Violation {
  if (message === undefined) return violation;
  return {
    ...violation,
    detail: `${violation.detail ?? "node"}: ${message}`,
    formerKinds: [kindOf(violation)],
  };
}

/**
 * A crash explains the node's last fatal log entry, and an outage, since the node stays down, but never a wrong
 * response. Once an observer has seen the protocol broken, clients see anomalies of any kind.
 */
function causeOf(effect: Instance, all: readonly Instance[], run: Checked): Instance | undefined {
  const { failure } = effect.violation;
  if (failure.checker === LOGS) {
    const node = effect.anomaly?.facts?.node;
    const last = all.findLast(
      (each) => namesSite(each.violation.failure) && each.anomaly?.facts?.node === node,
    );
    const isLast = last !== undefined && kindOf(last.violation) === kindOf(effect.violation);
    return all.find(({ end }) => end && end.node === node && isLast);
  }
  if (failure.checker === CRASH || failure.checker === ASSERTIONS) return undefined;
  if (failure.checker === DURABILITY) {
    // The workload's own checker has seen the same loss, and findings go by its name.
    const seen = all.find(
      (each) =>
        each.anomaly?.witness.length &&
        each.violation.failure.checker !== DURABILITY &&
        isSeen(each.violation.failure.checker) &&
        !namesSite(each.violation.failure) &&
        !isOutage(each),
    );
    if (seen !== undefined) return causeOf(seen, all, run) ?? seen;
  }
  const fatal = all.find(({ violation }) => namesSite(violation.failure));
  const time = timeOf(effect, run) ?? Number.POSITIVE_INFINITY;
  // Clients see the connections of a real process break before its end is recorded.
  const follows = time >= (fatal?.end?.time ?? 0) || failure.anomaly === BROKEN_CONNECTION;
  if (fatal !== undefined && follows && isOutage(effect)) return fatal;
  // Like assertions, the plain "invariants" are a user's, and may be about anything.
  const broken = all.find(
    ({ violation: { failure: its } }) =>
      isInvariant(its) && its.checker !== "invariants" && !LIVENESS.has(its.checker),
  );
  if (broken === undefined || broken === effect) return undefined;
  if (isOutage(effect) || isInvariant(failure)) return broken;
  return isOutage(broken) || time < (timeOf(broken, run) ?? 0) ? undefined : broken;
}

function isOutage({ violation, anomaly }: Instance): boolean {
  return LIVENESS.has(violation.failure.checker) || familyOf(anomaly?.guarantee ?? "") === "liveness";
}

function timeOf(
  { violation: { failure }, anomaly }: Instance,
  { result, history }: Checked,
): number | undefined {
  const { time } = fields(
    result.verdicts.find(({ checker }) => checker === failure.checker)?.evidence ?? null,
  );
  if (isInvariant(failure)) return anomaly?.time ?? (typeof time === "number" ? time : undefined);
  return anomaly?.time ?? history.events[Math.max(...(anomaly?.witness ?? []))]?.time;
}

function stringsIn(value: Json): string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(stringsIn) : [];
}

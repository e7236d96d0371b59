/** The one violation that a report is about, located in its run. The package exports its type as `Violation`. */

import { classOf } from "../../checkers/classes.ts";
import { ORDER } from "../../checkers/etcd/mismatch.ts";
import { type Anomaly, type Facts, familyOf, precedence, type Verdict } from "../../core/checker.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { programEndIn } from "../../core/result/program-end.ts";
import { CRASH, type RunResult } from "../../core/result.ts";
import { type Certificate, certify } from "../certificate/certificate.ts";
import { named, PROBE_KEY } from "../names.ts";
import { severity } from "./glossary.ts";
import type { Scene } from "./scene.ts";
import { heardAt } from "./watches.ts";
import { around, type Window, windowOf } from "./window.ts";

/** The least that is needed to explain a violation. A history from elsewhere has no more. */
export interface Recording
  extends Pick<FinishedRun, "history" | "trace">,
    Partial<Pick<FinishedRun, "plan" | "messages" | "files" | "logs">> {
  readonly result:
    | (Pick<RunResult, "verdicts" | "nodeEnds" | "cause"> & Partial<Pick<RunResult, "phases" | "livelocks">>)
    | undefined;
}

/** The anomaly that a report is about, in its run. */
export interface Incident<Run extends Recording = FinishedRun> {
  readonly run: Run;
  readonly scene: Scene;
  readonly anomaly: Anomaly;
  readonly verdict: Verdict;
  /** The operations that together prove the anomaly, in order of invocation. */
  readonly witness: readonly Operation[];
  readonly certificate?: Certificate | undefined;
  /**
   * `from` and `until` span the witness. For a violation inside the cluster, both are when it was seen. For a cluster
   * that did not recover, they span the wait after the heal.
   */
  readonly from: Nanos;
  readonly until: Nanos;
  /** True if nothing says when the violation happened. `from` and `until` are then 0, and mean nothing. */
  readonly isUntimed?: boolean;
  readonly window: Window;
}

/**
 * Undefined if no invalid verdict names an anomaly, and no node crashed. `otherwise` is its time if nothing else has
 * one.
 */
export function incidentOf<Run extends Recording>(
  run: Run,
  scene: Scene,
  otherwise?: Nanos,
): Incident<Run> | undefined {
  const checked = strongest(run.result?.verdicts ?? []);
  // A node that has crashed does not recover either. In a cluster, a wrong result matters more than the crash.
  const isWorse =
    checked && run.plan?.services === undefined && familyOf(checked.anomaly.guarantee) !== "liveness";
  const found = isWorse ? checked : (strongest(firstCrash(run)) ?? checked);
  if (found === undefined) return undefined;
  const { anomaly, verdict } = found;
  const witness = provenBy(run, found);
  const { end, nemesis } = run.history;
  // Without any operation of a client, it is the nemesis that proves it: what it healed did not recover.
  const times =
    witness.length > 0
      ? []
      : nemesis.flatMap(({ index, time }) => (anomaly.witness.includes(index) ? time : []));
  const known = witness[0]?.invokeTime ?? anomaly.time ?? momentOf(verdict) ?? times[0] ?? otherwise;
  const from = known ?? 0;
  const until = [
    ...times,
    // A write may be applied long after its operation has ended.
    anomaly.time ?? from,
    ...witness.map((op) => Math.min(heardAt(op, anomaly.time) ?? op.completeTime, end)),
  ].reduce((latest, time) => Math.max(latest, time), from);
  const certificate = certify(run.history, verdict, anomaly);
  const window = windowOf(run, anomaly, witness, { from, until });
  return {
    run,
    scene,
    anomaly,
    verdict,
    witness,
    certificate,
    from,
    until,
    window,
    ...(known === undefined && { isUntimed: true }),
  };
}

/** The wrong results that any checker names on the culprit's key. A read may miss a write long before a final one proves it lost. */
export function culpritsOfKey({ run, window: { culprit } }: Incident<Recording>): Operation[] {
  const events = new Set(
    run.result?.verdicts.flatMap(({ anomalies }) => anomalies.map(({ facts }) => facts?.culprit)),
  );
  return run.history.client.filter(
    ({ type, key, invokeIndex }) =>
      culprit !== undefined && type === "ok" && key === culprit.key && events.has(invokeIndex),
  );
}

/** When a checker that looks inside the cluster saw what it found. */
export function momentOf({ evidence = null }: Verdict): Nanos | undefined {
  const { time } = fields(evidence);
  return typeof time === "number" ? time : undefined;
}

/** If a verdict's first anomaly has no facts, the verdict's evidence stands in. */
export function factsOf({ anomaly, verdict }: Pick<Incident, "anomaly" | "verdict">): Facts {
  if (anomaly.facts !== undefined || anomaly !== verdict.anomalies[0]) return anomaly.facts ?? {};
  const { node, term, index, process, asked } = fields(verdict.evidence ?? null);
  return { node: typeof node === "string" ? node : undefined, term, index, process, asked };
}

/** A run with at most this many operations is listed whole. */
const FEW = 16;

/**
 * The operations that a report lists. The proof is the witness, those `related` to it, and those of its window. The
 * rest are all others, if they are few: in a shrunk run, each has its part.
 */
export function listedOperations(
  { run, witness, window }: Incident<Recording>,
  related: readonly Operation[] = [],
): { readonly proof: readonly Operation[]; readonly rest: readonly Operation[] } {
  const { client } = run.history;
  const proof = [...new Set([...related, ...witness, ...around(window, FEW)])].sort(
    (a, b) => a.invokeIndex - b.invokeIndex,
  );
  return { proof, rest: client.length > FEW ? [] : client.filter((operation) => !proof.includes(operation)) };
}

/**
 * Chooses the anomaly to report: by precedence, then the more severe, the shorter proof, and the earlier. An anomaly is
 * passed over if another shows the same problem by a wrong value.
 */
function strongest(
  verdicts: readonly Verdict[],
): { readonly anomaly: Anomaly; readonly verdict: Verdict } | undefined {
  let best:
    | { readonly anomaly: Anomaly; readonly verdict: Verdict; readonly rank: readonly number[] }
    | undefined;
  const candidates = verdicts.flatMap((verdict) => {
    if (verdict.validity !== "invalid") return [];
    const direct = verdict.anomalies.filter(
      (anomaly) =>
        !isRenumbered(anomaly, verdict) &&
        !isNeedlessProbe(anomaly, verdict) &&
        !isOverwritten(anomaly, verdict),
    );
    return { verdict, all: direct.length > 0 ? direct : verdict.anomalies };
  });
  const visible = candidates.flatMap(({ all }) => all.filter(showsValue));
  for (const { verdict, all } of candidates) {
    const anomalies = all.filter(
      (anomaly) => showsValue(anomaly) || !visible.some((other) => canStandFor(other, anomaly)),
    );
    for (const anomaly of anomalies) {
      if (anomalies.some((other) => comesFirst(other, anomaly))) continue;
      const rank = [
        precedence(anomaly),
        severity(anomaly.name),
        anomaly.witness.length,
        anomaly.witness[0] ?? 0,
      ];
      if (best === undefined || before(rank, best.rank)) best = { anomaly, verdict, rank };
    }
  }
  return best;
}

/** The facts that hold data which a client wrote or read, as opposed to revisions and other metadata. */
const VALUES: readonly string[] = ["value", "newerValue", "element", "operation", "result"];
/** The anomalies that a response can have by the revision in its header alone, while its data is right. */
const OF_HEADERS: readonly string[] = ["stale read", "revision did not grow"];

/** Whether a reader can see the wrong value, in a proof that is short enough to read. */
function showsValue({ facts = {}, witness }: Anomaly): boolean {
  return witness.length > 0 && witness.length <= FEW && VALUES.some((name) => facts[name] !== undefined);
}

/** Whether reporting `visible` in place of `other` hides nothing that is more severe. */
function canStandFor(visible: Anomaly, other: Anomaly): boolean {
  if (precedence(visible) > precedence(other)) return false;
  const isOfHeader = other.guarantee === ORDER && OF_HEADERS.includes(other.name);
  return isOfHeader || classOf(visible.name) === classOf(other.name);
}

/** A read of a register lacks all of its lost writes, but should have had only the last. */
function isOverwritten({ guarantee, facts, witness }: Anomaly, { anomalies }: Verdict): boolean {
  if (guarantee !== "durability" || facts?.newerValue === undefined) return false;
  return anomalies.some(
    (other) =>
      other.facts?.key === facts.key &&
      other.witness.at(-1) === witness.at(-1) &&
      Number(other.witness[0]) > Number(witness[0]),
  );
}

/** The reader's own key shows an anomaly better than Faultline's. */
function isNeedlessProbe(anomaly: Anomaly, { anomalies }: Verdict): boolean {
  const isOfProbe = ({ explanation }: Anomaly): boolean => named(explanation).includes(PROBE_KEY);
  return isOfProbe(anomaly) && anomalies.some((other) => other.name === anomaly.name && !isOfProbe(other));
}

/**
 * Once the nodes' revisions have diverged, a list seems to miss a registration that came only after it, and the event of
 * a registration seems to be that of another put.
 */
function isRenumbered({ name, guarantee, facts }: Anomaly, { anomalies }: Verdict): boolean {
  if (familyOf(guarantee) !== "registry") return false;
  if (name === "phantom event") return anomalies.some((other) => other.name === "diverging views");
  return Number(facts?.culprit) < Number(facts?.against);
}

/** Of two anomalies of one name, the later may be a mere consequence. The earlier must have a proof that can be read. */
function comesFirst({ name, witness }: Anomaly, other: Anomaly): boolean {
  const isReadable = witness.length <= Math.max(FEW, other.witness.length);
  return (
    name === other.name && isReadable && (witness.at(-1) ?? Number.NaN) < (other.witness.at(-1) ?? Number.NaN)
  );
}

function before(a: readonly number[], b: readonly number[]): boolean {
  for (let i = 0; i < a.length; i++) {
    if (a[i] !== b[i]) return (a[i] as number) < (b[i] as number);
  }
  return false;
}

/** What a replicated log contradicts is no event of the history, but the outcome of a request. */
function provenBy(run: Recording, found: Pick<Incident, "anomaly" | "verdict">): Operation[] {
  const { process, asked } = factsOf(found);
  if (typeof asked !== "number") return witnessOf(run, found.anomaly);
  const own = run.history.client.findLast((each) => each.process === process && each.invokeTime <= asked);
  return own === undefined ? [] : [own];
}

/** The clients' operations that an anomaly's witness touches, by invocation. */
export function witnessOf(run: Pick<FinishedRun, "history">, anomaly: Anomaly): Operation[] {
  const events = new Set(anomaly.witness);
  return run.history.client.filter((op) => events.has(op.invokeIndex) || events.has(op.completeIndex));
}

/** A node that crashed is a violation although no checker need have objected. */
function firstCrash({ result }: Recording): Verdict[] {
  const end = result?.nodeEnds.find(({ kind }) => kind === "crash");
  if (end === undefined) return [];
  const { time, node, reason, functions = [], signal } = end;
  const where = functions.length === 0 ? "" : ` (in ${functions.join(", called by ")})`;
  const explanation = `${node} crashed: ${reason}${where}`;
  // The last words before an abort say what has failed. Before any other signal, they are just a line of the log.
  const facts = {
    node,
    error: reason,
    ...programEndIn(reason),
    function: functions[0],
    ...(signal !== "SIGABRT" && { signal }),
  };
  const anomalies = [{ name: CRASH, guarantee: "no crash", explanation, witness: [], time, facts }];
  return [
    {
      checker: CRASH,
      validity: "invalid",
      reason: explanation,
      checked: 1,
      anomalies,
      evidence: { time, node },
    },
  ];
}

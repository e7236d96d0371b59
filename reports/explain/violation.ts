/** The one violation that a report is about, as facts: which anomaly, which operations, from when to when. */
import { type Anomaly, precedence, type Verdict } from "../../core/checker.ts";
import type { FinishedRun } from "../../core/finished-run.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { CRASH, type NodeEnd } from "../../core/result.ts";
import { type Certificate, certify } from "../certificate/certificate.ts";
import { gravity } from "./glossary.ts";
import { momentOf, type Scene } from "./scene.ts";
import { heardAt } from "./watches.ts";

export interface Violation {
  readonly run: FinishedRun;
  readonly scene: Scene;
  readonly anomaly: Anomaly;
  readonly verdict: Verdict;
  /** The operations that together prove it, by invocation. */
  readonly witness: readonly Operation[];
  readonly certificate?: Certificate | undefined;
  /**
   * From the first to the last of them; for a violation inside the cluster, the moment it was seen; for a cluster that
   * did not recover, from when it was healed until it was given up.
   */
  readonly from: Nanos;
  readonly until: Nanos;
}

/**
 * Undefined if no invalid verdict names an anomaly, and no node crashed. `otherwise` is its time if nothing else has
 * one.
 */
export function violationOf(run: FinishedRun, scene: Scene, otherwise: Nanos = 0): Violation | undefined {
  const found = strongest(run.result?.verdicts ?? []) ?? strongest(firstCrash(run));
  if (found === undefined) return undefined;
  const { anomaly, verdict } = found;
  const witness = provenBy(run, found);
  const { end, events } = run.history;
  // Without any operation of a client, it is the nemesis that proves it: what it healed did not recover.
  const times = witness.length > 0 ? [] : anomaly.witness.flatMap((index) => events[index]?.time ?? []);
  const from = witness[0]?.invokeTime ?? momentOf(verdict) ?? times[0] ?? anomaly.time ?? otherwise;
  const until = [
    ...times,
    // A write that was given up may take effect long after that.
    anomaly.name === "failed yet applied" ? (anomaly.time ?? from) : from,
    ...witness.map((op) => Math.min(heardAt(op, anomaly.time) ?? op.completeTime, end)),
  ].reduce((latest, time) => Math.max(latest, time), from);
  const certificate = certify(run.history, verdict, anomaly);
  return { run, scene, anomaly, verdict, witness, certificate, from, until };
}

/** Operations of a run that a reader can take in. */
const FEW = 16;

/**
 * The operations that a report lists. The proof is the witness, those `related` to it, and what a certificate needs,
 * such as the grant of a lease. The rest are all others, if they are few: in a shrunk run, each has its part.
 */
export function listedOperations(
  { run, witness, certificate }: Violation,
  related: readonly Operation[] = [],
): { readonly proof: readonly Operation[]; readonly rest: readonly Operation[] } {
  const { client } = run.history;
  // Others are in the order of revisions, and not of events.
  const timed = certificate?.order === "time" ? certificate.operations : [];
  const invoked = new Set(timed.map((operation) => operation.invoked));
  const needed = client.filter(({ invokeIndex }) => invoked.has(invokeIndex));
  const proof = [...new Set([...related, ...witness, ...needed])].sort(
    (a, b) => a.invokeIndex - b.invokeIndex,
  );
  return { proof, rest: client.length > FEW ? [] : client.filter((operation) => !proof.includes(operation)) };
}

/** What takes precedence; then the graver, the shorter proof, the earlier. */
export function strongest(
  verdicts: readonly Verdict[],
): { readonly anomaly: Anomaly; readonly verdict: Verdict } | undefined {
  let best:
    | { readonly anomaly: Anomaly; readonly verdict: Verdict; readonly rank: readonly number[] }
    | undefined;
  for (const verdict of verdicts) {
    if (verdict.validity !== "invalid") continue;
    for (const anomaly of verdict.anomalies) {
      const rank = [precedence(anomaly), gravity(anomaly), anomaly.witness.length, anomaly.witness[0] ?? 0];
      if (best === undefined || before(rank, best.rank)) best = { anomaly, verdict, rank };
    }
  }
  return best;
}

function before(a: readonly number[], b: readonly number[]): boolean {
  for (let i = 0; i < a.length; i++) {
    if (a[i] !== b[i]) return (a[i] as number) < (b[i] as number);
  }
  return false;
}

/** What the log contradicts is no event of the history, but the outcome of an operation. */
function provenBy(
  run: FinishedRun,
  { anomaly, verdict }: { anomaly: Anomaly; verdict: Verdict },
): Operation[] {
  const { process, asked } = fields(verdict.evidence ?? null);
  if (anomaly !== verdict.anomalies[0] || typeof asked !== "number") return witnessOf(run, anomaly);
  const own = askedFor(run.history, process, asked);
  return own === undefined ? [] : [own];
}

/** The clients' operations that an anomaly's witness touches, by invocation. */
export function witnessOf(run: Pick<FinishedRun, "history">, anomaly: Anomaly): Operation[] {
  const events = new Set(anomaly.witness);
  return run.history.client.filter((op) => events.has(op.invokeIndex) || events.has(op.completeIndex));
}

/** For which operation a process had asked for something at that time. */
export function askedFor(
  { client }: Pick<History, "client">,
  process: Json | undefined,
  asked: Json | undefined,
): Operation | undefined {
  return client.findLast(
    (operation) => operation.process === process && operation.invokeTime <= Number(asked),
  );
}

/** A node that crashed is a violation although no checker need have objected. */
export function firstCrash({ result }: Pick<FinishedRun, "result">): Verdict[] {
  const end = result?.nodeEnds.find(({ kind }) => kind === "crash");
  if (end === undefined) return [];
  const { time, node, reason } = end;
  const explanation = `${node} crashed: ${reason}${thrownIn(end)}`;
  const anomalies = [{ name: CRASH, guarantee: "no crash", explanation, witness: [], time }];
  const evidence = { time, node };
  return [{ checker: CRASH, validity: "invalid", reason: explanation, checked: 1, anomalies, evidence }];
}

/** " (in a, called by b)"; nothing if that is not known. */
export function thrownIn({ functions = [] }: NodeEnd): string {
  return functions.length === 0 ? "" : ` (in ${functions.join(", called by ")})`;
}

/**
 * The story of a violation, in plain words: what broke, who believed what, which fault had made it so.
 *
 * It is told from the history and the trace alone. It says only what they show, and says so where they show nothing;
 * what a planted bug does is never looked up.
 */
import { type Anomaly, precedence, type Verdict } from "../../core/checker.ts";
import type { FinishedRun } from "../../core/finished-run.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { tellCauses } from "../../systems/raftkv/explain/causes.ts";
import { tellMixup } from "../../systems/raftkv/explain/clients.ts";
import { crashVerdicts } from "../../systems/raftkv/explain/crashes.ts";
import { rivalsOf, tellBeliefs } from "../../systems/raftkv/explain/leader-views.ts";
import { LEASED, renewedBy } from "../../systems/raftkv/explain/leases.ts";
import { type LogExcerpt, logExcerpt } from "../../systems/raftkv/explain/log-table.ts";
import { logEntries } from "../../systems/raftkv/explain/logs.ts";
import { Journeys, type Place, placeInLog } from "../../systems/raftkv/explain/operation-traces.ts";
import { CHANGED } from "../../systems/raftkv/explain/operations.ts";
import { tellMoment } from "../../systems/raftkv/explain/raft-causes.ts";
import { ruleOf } from "../../systems/raftkv/explain/raft-rules.ts";
import { tellRecovery } from "../../systems/raftkv/explain/recovery.ts";
import { tellSetting } from "../../systems/raftkv/explain/settings.ts";
import { disownedWrite, doubt, makerOf, originOf } from "../../systems/raftkv/explain/value-origin.ts";
import { breaches } from "../../systems/raftkv/explain/violations.ts";
import { type Certificate, certify } from "../certificate/certificate.ts";
import { at, capital, counted, dated, lasting, listed, sentence } from "../html/format.ts";
import { tellContrasts } from "./contrasts.ts";
import { askedFor, Exchanges } from "./exchanges.ts";
import { tellFaults } from "./faults.ts";
import { gravity, promise } from "./glossary.ts";
import { demandedOf, findingOf, headline, whatBroke } from "./headline.ts";
import { Beliefs } from "./leadership.ts";
import { momentOf, type Scene, type Told } from "./scene.ts";
import { heardAt } from "./watches.ts";

export interface Story {
  readonly anomaly: Anomaly;
  readonly verdict: Verdict;
  /** One sentence for somebody who has never heard of any of this. */
  readonly headline: string;
  readonly chapters: readonly { readonly title: string; readonly sentences: readonly string[] }[];
  /** The operations that together prove it, by invocation. */
  readonly witness: readonly Operation[];
  /** All others, if they are few: in a shrunk run, each has its part in it. */
  readonly rest: readonly Operation[];
  /** Where in the log an operation is, or how far the node was that answered it; undefined if that is not known. */
  readonly placeOf: (operation: Operation) => Place | undefined;
  readonly logs: LogExcerpt;
  readonly certificate: Certificate | undefined;
  /**
   * From the first to the last of them; for a violation inside the cluster, the moment it was seen; for a cluster that
   * did not recover, from when it was healed until it was given up.
   */
  readonly from: Nanos;
  readonly until: Nanos;
}

/** Checkers that look into the cluster: what they find is told with the rest of its inside. */
const INSIDE: ReadonlySet<string> = new Set(["raft-invariants", "ground-truth"]);

/** Operations of a run that a reader can take in. */
const FEW = 16;

/** Undefined if no invalid verdict names an anomaly, and no node crashed. */
export function tellStory(run: FinishedRun, scene: Scene): Story | undefined {
  const found = strongest(run.result?.verdicts ?? []) ?? strongest(crashVerdicts(run));
  if (found === undefined) return undefined;
  const { anomaly, verdict } = found;
  const witness = provenBy(run, found);
  const { end, events } = run.history;
  // Without any operation of a client, it is the nemesis that proves it: what it healed did not recover.
  const times = witness.length > 0 ? [] : anomaly.witness.flatMap((index) => events[index]?.time ?? []);
  // Of a cluster that came to a stand, the last moment in which it got on.
  const done = run.trace.findLast(({ kind }) => kind === "carried-out")?.time;
  const from = witness[0]?.invokeTime ?? momentOf(verdict) ?? times[0] ?? anomaly.time ?? done ?? 0;
  const until = Math.max(
    from,
    ...times,
    // A write that was given up may take effect long after that.
    anomaly.name === "failed yet applied" ? (anomaly.time ?? from) : from,
    ...witness.map((op) => Math.min(heardAt(op, anomaly.time) ?? op.completeTime, end)),
  );
  const beliefs = new Beliefs(run, scene.reigns);
  const forbidden = breaches(run, scene.nodes, scene.reigns).filter(({ time }) => time <= until);
  const exchanges = new Exchanges(run);
  // By the time that an answer arrives, the node may believe something else.
  const answeredAt = (operation: Operation): Nanos =>
    exchanges.lastAnswerTo(operation)?.sent ?? operation.completeTime;
  const certificate = certify(run.history, verdict, anomaly);
  const journeys = new Journeys(run);
  const placeOf = (operation: Operation): Place | undefined => {
    const own = { node: operation.node, time: answeredAt(operation) };
    const leader = LEASED.has(operation.f) ? renewedBy(run, operation) : undefined;
    return placeInLog(journeys, operation, {
      ...own,
      ...leader,
      what: exchanges.lastAnswerTo(operation)?.what,
    });
  };
  const told: Told = {
    run,
    scene,
    beliefs,
    journeys,
    log: logEntries(run, until),
    exchanges,
    placeOf,
    answeredAt,
    forbidden,
    anomaly,
    verdict,
    witness,
    from,
    until,
  };
  const rivals = rivalsOf(told);
  const origin = originOf(run, anomaly, witness) ?? disownedWrite(run, witness, until);
  const concerned =
    origin === undefined || witness.includes(origin.operation) ? witness : [origin.operation, ...witness];
  const finding = findingOf(told, rivals, concerned);
  const proof = proofOf(run, concerned, certificate);
  const { client } = run.history;
  const rest = client.length > FEW ? [] : client.filter((operation) => !proof.includes(operation));
  const moment = witness.length > 0 ? [] : tellMoment(run, scene, verdict.evidence ?? null, anomaly);
  const seen = [
    ...whatHappened(told, origin?.sentence),
    ...(finding?.known === "lost write" && anomaly.name === "stale read"
      ? ["So it looks from outside; but the write was not late, it was lost."]
      : []),
    ...moment.slice(0, 1),
    ...inNumbers(
      proof,
      from,
      origin?.operation.type === "fail" ? Math.max(until, origin.operation.completeTime) : until,
    ),
  ];
  const { causes, effects } = tellCauses(told, rivals, concerned);
  const logs = logExcerpt(told, [...proof, ...rest], [...causes, ...moment]);
  const chapters = [
    {
      title: anomaly.witness.length > 0 && witness.length > 0 ? "What clients saw" : "What was seen",
      sentences: seen,
    },
    { title: "What was broken at the time", sentences: tellFaults(told) },
    { title: "How it came to that", sentences: [...causes, ...moment.slice(1)] },
    { title: "What came after it", sentences: effects },
    { title: "What it depends on", sentences: tellContrasts(run, proof) },
    { title: "What the nodes believed", sentences: tellBeliefs(told, rivals) },
    { title: "The promise", sentences: finding === undefined ? thePromise(told) : [finding.promise] },
    { title: "What else was found", sentences: others(told) },
    {
      title: "The setting",
      sentences: tellSetting(
        run,
        [...proof, ...rest],
        logs.rows.map(({ entry }) => entry),
      ),
    },
  ].filter(({ sentences }) => sentences.length > 0);
  return {
    anomaly,
    verdict,
    headline: headline(told, rivals, finding),
    chapters,
    witness: proof,
    rest,
    placeOf,
    logs,
    certificate,
    from,
    until,
  };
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

function thePromise(told: Told): string[] {
  const { anomaly } = told;
  // The read is right to show it: what was said of the write is not.
  if (anomaly.name === "aborted read")
    return ["Failures: what was reported as failed has not taken effect, and never will."];
  const said = promise(anomaly.guarantee);
  const rule = anomaly.guarantee.startsWith("raft: ") ? ruleOf(anomaly.name) : undefined;
  const demands = rule && demandedOf(told);
  const first = demands === undefined ? "" : `and ${anomaly.name}: `;
  if (rule !== undefined)
    return [
      ...(demands === undefined ? [] : [sentence(demands)]),
      `${sentence(first + rule.demands)} ${rule.otherwise}`,
      // What a state machine holds is not the protocol's business.
      ...(said === undefined || anomaly.name === "equal-state" ? [] : [said]),
    ];
  // "watch: ordered" is a promise about watches.
  return said === undefined ? [] : [`${capital(anomaly.guarantee.replace(/: (.*)/, " ($1)"))}: ${said}`];
}

function whatHappened(
  { run, journeys, exchanges, anomaly, scene, witness, from, until }: Told,
  origin = "",
): string[] {
  // What is not in the log has no time but that at which it was sent.
  const dating = anomaly.name === CHANGED ? "asked at" : "at";
  const when = anomaly.time === undefined ? "" : `${dating} ${at(anomaly.time)}, `;
  const sentences = [
    ...(anomaly.guarantee.startsWith("election")
      ? ["This is about an election among clients, whose terms are not those of raft."]
      : []),
    sentence(`${when}${dated(anomaly.explanation, run.history.events)}`),
    ...(origin === "" ? [] : [origin]),
    ...(witness.some((operation) => tellMixup(run, { exchanges, journeys }, operation).length > 0)
      ? ["That goes by what clients were answered, but one of these answers belongs to another request."]
      : []),
    ...(anomaly.name === "failed yet applied" ? doubt(anomaly.explanation) : []),
    ...makerOf(run, journeys, anomaly, witness),
  ];
  if (anomaly.name === "no recovery") {
    const given = run.history.events[anomaly.witness.at(-1) ?? -1];
    sentences.push(...tellRecovery(run, scene, given?.value ?? null, from, until));
  }
  if (anomaly.name === "no progress" && witness.length === 0) {
    const end = run.trace.at(-1)?.time ?? until;
    if (run.result?.phases.load === undefined)
      sentences.push(
        "No operation was made: before the first, the tester writes through every node, again and again until that is confirmed, and not every node ever confirmed it.",
      );
    sentences.push(...tellRecovery(run, scene, { nodes: scene.nodes }, 0, end));
  }
  return sentences.filter((said) => said === origin || !origin.includes(said));
}

function inNumbers(proof: readonly Operation[], from: Nanos, until: Nanos): string[] {
  const [first, another] = proof;
  if (first === undefined || another === undefined) return [];
  return [
    `${counted(proof.length, "operation")} within ${lasting(until - Math.min(first.invokeTime, from))} show it, from ${at(first.invokeTime)} to ${at(until)}; they are listed below.`,
  ];
}

/** Others that a certificate needs, such as the grant of a lease, belong to the proof. */
function proofOf(
  { history }: FinishedRun,
  witness: readonly Operation[],
  certificate: Certificate | undefined,
): readonly Operation[] {
  // Others are in the order of revisions, and not of events.
  const timed = certificate?.order === "time" ? certificate.operations : [];
  const invoked = new Set(timed.map((operation) => operation.invoked));
  const more = history.client.filter((op) => invoked.has(op.invokeIndex) && !witness.includes(op));
  return [...witness, ...more].sort((a, b) => a.invokeIndex - b.invokeIndex);
}

function others(told: Told): string[] {
  const { run, anomaly } = told;
  const sentences: string[] = [];
  for (const verdict of run.result?.verdicts ?? []) {
    if (verdict.validity !== "invalid") continue;
    const found = new Map<string, Anomaly>();
    for (const other of verdict.anomalies)
      if (other.name !== anomaly.name && !found.has(other.name)) found.set(other.name, other);
    if (found.size === 0 || INSIDE.has(verdict.checker)) continue;
    const names = [...found].map(([name, other]) => {
      const what = whatBroke(told, other);
      return what === undefined ? name : `${name} (${what})`;
    });
    sentences.push(`The ${verdict.checker} checker also found: ${listed(names)}.`);
    // What no client saw is nowhere else in the story.
    for (const { witness, explanation } of found.values())
      if (witness.length === 0) sentences.push(sentence(dated(explanation, run.history.events)));
  }
  return sentences;
}

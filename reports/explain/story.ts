/**
 * All that is said of a run's violation: its headline, and the best of the rows that bear on it. It comes from the
 * history, the verdicts and the trace alone; which planted bug is switched on is never looked up.
 */
import type { Verdict } from "../../core/checker.ts";
import { type FaultSpan, strings } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { CRASH } from "../../core/result.ts";
import { isOfWire } from "../../protocols/raft/verdict.ts";
import { accountOf } from "../account/account.ts";
import { at, sentence } from "../html/format.ts";
import { circumstancesOf } from "./circumstances.ts";
import { type Logs, shownLogs } from "./consensus/logs.ts";
import { type Past, pastsOf } from "./consensus/past.ts";
import { describeFailedRecovery } from "./consensus/recovery.ts";
import { repetitionSteps } from "./consensus/repetitions.ts";
import { stuckIn, stuckStep } from "./consensus/stuck.ts";
import { contradictionOf } from "./contradiction.ts";
import { crashSteps, firstBootNote } from "./crash.ts";
import type { Explainer, Explanation } from "./explainer.ts";
import { failoverOf } from "./failover.ts";
import { type Headline, headlineOf, type Statement, statementOf } from "./headline.ts";
import { factsOf, type Incident, incidentOf, listedOperations, type Recording } from "./incident.ts";
import { culpritTurnStep, turnStep, turnsIn } from "./last-stage.ts";
import { narrativeOf } from "./narratives/index.ts";
import { contradictionIn, type Narrative } from "./narratives/narrative.ts";
import { needsNote, unseenSyncsNote } from "./needs.ts";
import { breachIn, periodOfBreach, raftSteps } from "./raft.ts";
import {
  best,
  type Edge,
  type Labelled,
  MOST_STEPS,
  marksIn,
  type NodeEvent,
  RANK,
  type Row,
} from "./row.ts";
import { sceneOf } from "./scene.ts";
import { faultSteps, MOST_DRAWN, suspectsOf, withEssential } from "./suspects.ts";
import { clipped, firstWords, wordCount } from "./values.ts";

/** Its `witness` is the whole proof, with what is related to the checker's. */
export interface Story<Run extends Recording = FinishedRun> extends Incident<Run>, Headline {
  /** A service's steps are a table. Others go with a picture: a ring for a cycle of transactions, or lanes. */
  readonly form: "table" | "ring" | "lanes";
  /** The best rows, in reading order. */
  readonly steps: readonly Row[];
  /** Below the steps: what the failure needs, and what the steps of a table leave out. */
  readonly note: string;
  /** At most eight, or all of a cycle; none if the violation was seen only inside the cluster. */
  readonly operations: readonly Labelled[];
  /** At most three that evidence singles out, by time. */
  readonly faults: readonly { readonly fault: FaultSpan }[];
  /** The contradiction. */
  readonly edges: readonly Edge[];
  /** The steps explain it whole, so the picture leaves out leaders and unrelated outages. */
  readonly isComplete: boolean;
  /** All operations beside the proof, if they are few. */
  readonly rest: readonly Operation[];
  readonly logs: Logs | undefined;
  /** How the run shows which node is stuck, if it does. One of the steps says the same. */
  readonly stuck: string | undefined;
  /** What the nodes that matter did earlier. It is empty if the system explains the violation itself. */
  readonly pasts: readonly Past[];
  /** What the system adds. */
  readonly own: Explanation;
}

/** Of a table. A terminal may show fewer. */
const MOST_ROWS = 11;
/** The word limit for the headline and the steps beside a picture. */
const WORDS = 76;
const EXPLANATION_WORDS = 30;

/** Undefined if no invalid verdict names an anomaly, and no node crashed. */
export function storyOf(
  run: FinishedRun,
  explainer: Explainer = {},
  scene = sceneOf(run, explainer.leaders),
): Story | undefined {
  const incident = incidentOf(run, scene, explainer.lastProgress?.(run));
  return incident && storyAbout(incident, explainer.violation?.(incident), explainer.anomalies);
}

/** The same for a history that has no plan and no trace. */
export function storyOfHistory(history: History, verdicts: readonly Verdict[]): Story<Recording> | undefined {
  const run: Recording = { history, trace: [], result: { verdicts, nodeEnds: [] } };
  const incident = incidentOf(run, sceneOf(run));
  return incident && storyAbout(incident);
}

function storyAbout<Run extends Recording>(
  whole: Incident<Run>,
  own: Explanation = {},
  glossary?: Explainer["anomalies"],
): Story<Run> {
  const narrative = narrativeOf(whole);
  const incident = within(own.period ?? narrative?.period ?? periodOfBreach(whole), whole);
  const named = statementOf(whole.anomaly, glossary);
  const { cycle, ...contradiction } = narrative
    ? contradictionIn(narrative)
    : contradictionOf(incident, named);
  const said = cycle ?? named;
  const causes = causesIn(own, whole);
  const isKnown = narrative !== undefined || cycle !== undefined || causes.length > 0;
  const failover = isKnown || own.headline ? undefined : failoverOf(incident, contradiction, said.standard);
  const known = failover ? [failover.fault] : narrative?.faults;
  const suspects = withEssential(
    incident,
    known ? { inWindow: known, likeliest: known } : suspectsOf(incident, said.standard),
  );
  const faults = suspects.likeliest.length > MOST_DRAWN ? [] : suspects.likeliest;
  const isComplete = narrative?.isComplete === true;
  const isExplained = isKnown || failover !== undefined;
  const account = whole.run.plan?.services && !isExplained ? accountOf(whole, faults) : undefined;
  const { title, headline } = headlineOf(incident, said, narrative ?? account?.diagnosis, own);
  // A breach takes many words, which must not crowd out the faults that led to it.
  const keepsFaults = breachIn(incident) !== undefined && contradiction.rows.length <= 2;
  const kept = (row: Row, i: number): Row =>
    keepsFaults && i < Math.min(2, faults.length) ? { ...row, rank: RANK.essential, isEssential: true } : row;
  const stuck = stuckIn(whole);
  const rows = account?.rows ?? [
    ...(stuck ? [stuckStep(stuck, incident)] : []),
    ...(known && suspects.likeliest.length === 0 ? [] : faultSteps(incident, suspects).map(kept)),
    ...(isComplete || failover ? [] : [...circumstancesOf(incident, suspects), ...causes]),
    ...raftSteps(incident),
    ...(isComplete ? [] : repetitionSteps(incident)),
    ...(narrative ? [] : turnSteps(incident)),
    ...(isExplained ? [] : crashSteps(incident)),
    ...(failover ?? contradiction).rows,
    ...(narrative
      ? []
      : conclusion(incident, own.headline === undefined ? said : { ...said, isWhole: false }, stuck?.node)),
  ];
  const steps = account ? best(rows, MOST_ROWS) : best(rows, MOST_STEPS, WORDS - wordCount(headline));
  const conflicts = steps.flatMap(({ marks: [from, to] = [], conflict: label }): Edge[] =>
    from && to && label ? [{ from, to, kind: "conflict", label }] : [],
  );
  const { proof, rest } = listedOperations(whole, own.related);
  return {
    ...whole,
    title,
    headline,
    form: account ? "table" : cycle ? "ring" : "lanes",
    steps,
    note: [account?.noteOn(steps) ?? needsNote(whole), unseenSyncsNote(whole), firstBootNote(whole)]
      .filter(Boolean)
      .join(" "),
    operations: marksIn(contradiction.rows, (mark) => "call" in mark),
    faults: faults.toSorted((a, b) => a.from - b.from).map((fault) => ({ fault })),
    edges: [...contradiction.edges, ...conflicts],
    isComplete,
    witness: proof,
    rest,
    logs: own.logs ?? shownLogs(whole),
    stuck: stuck?.evidence,
    pasts: causes.length > 0 || own.headline ? [] : pastsOf(whole, stuck?.node),
    own,
  };
}

/** The violation as if all of it had happened in this period. */
function within(period: Narrative["period"], incident: Incident<Recording>): Incident<Recording> {
  if (period === undefined) return incident;
  const [from, until] = period;
  return {
    ...incident,
    from,
    until,
    isUntimed: false,
    window: { ...incident.window, from, until, isBounded: true, lastRight: undefined },
  };
}

/** The last turn of a store's last stage that began between the last right result and the first wrong one. */
function turnSteps(incident: Incident<Recording>): Row[] {
  const { run, window } = incident;
  const turn = turnsIn(run.history).findLast(
    ({ begin, end }) => begin.time <= window.until && end.time >= window.from,
  );
  return turn === undefined ? [] : [culpritTurnStep(incident) ?? turnStep(turn, 0.9)];
}

/** The rows that a system supplies. */
function causesIn({ steps, causes = [] }: Explanation, { from }: Incident<Recording>): Row[] {
  const all: Explanation["steps"] =
    steps ?? causes.map((text) => ({ text: firstWords(text, EXPLANATION_WORDS), time: from }));
  return all.map(({ events, ...cause }, i) => ({ ...cause, marks: events, rank: i === 0 ? 1 : 0.9 + i }));
}

/**
 * Where and when it was seen, if on a node; and the checker's own explanation, unless the headline has it, or
 * the headline's values and the operations show the contradiction.
 */
function conclusion(
  incident: Incident<Recording>,
  { title, isWhole, isConcrete }: Statement,
  stuck: string | undefined,
): Row[] {
  const { anomaly, witness, until, isUntimed } = incident;
  const { node = stuck, nodes, property } = factsOf(incident);
  const where = witness.length > 0 ? [] : node === undefined ? strings(nodes) : [node];
  const kind = anomaly.name === CRASH ? "crash" : "violation";
  const events = (isUntimed ? [] : where).map(
    (each): NodeEvent => ({ node: each, time: until, kind, label: clipped(title, 24) }),
  );
  if (isOfWire(incident.verdict)) return [];
  if (isWhole === true && isUntimed && where.length > 0)
    return [{ text: `Detected on ${where.join(", ")}.`, time: Number.MAX_SAFE_INTEGER, rank: 0, marks: [] }];
  if (isWhole === true || kind === "crash")
    return events.length === 0
      ? []
      : [
          {
            text: `Detected on ${where.join(", ")} at ${until > 0 ? at(until) : "the start of the run"}.`,
            time: until,
            rank: 0,
            marks: events,
          },
        ];
  const isLong = wordCount(anomaly.explanation) > EXPLANATION_WORDS;
  const isRestated = isLong || property !== undefined || incident.window.lastRight !== undefined;
  const last = witness.at(-1);
  const isShown = isConcrete === true && last !== undefined;
  if (isShown && (isRestated || witness.length > 1)) return [];
  const text =
    describeFailedRecovery(incident) ?? sentence(firstWords(anomaly.explanation, EXPLANATION_WORDS));
  const marks = last === undefined ? events : [{ operation: last }];
  // The probes that failed are no operations of the history, so this step stands for them.
  if (last === undefined && incident.window.lastRight !== undefined)
    return [{ text, time: until, order: Number.MAX_SAFE_INTEGER, rank: 0, marks, role: "wrong" }];
  return [{ text, time: Number.MAX_SAFE_INTEGER, rank: isShown ? 1.2 : 0, marks }];
}

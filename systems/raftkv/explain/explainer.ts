/** What reports can say of this store from its trace and its messages: how it came to a violation. */
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos } from "../../../core/history/op.ts";
import type { Explainer, Explanation, Moment } from "../../../reports/explain/explainer.ts";
import { promise } from "../../../reports/explain/glossary.ts";
import { momentOf } from "../../../reports/explain/scene.ts";
import { statement } from "../../../reports/explain/story.ts";
import { listedOperations, strongest, type Violation } from "../../../reports/explain/violation.ts";
import { sentence } from "../../../reports/html/format.ts";
import { anomalies, tellElection } from "../../etcd/explain/explainer.ts";
import { doubt, originOf } from "../../etcd/explain/value-origin.ts";
import { tellCauses } from "./causes.ts";
import { tellMixup } from "./clients.ts";
import { crashVerdicts } from "./crashes.ts";
import { Exchanges } from "./exchanges.ts";
import { demandedOf, findingOf, tellHeadline } from "./headline.ts";
import { rivalsOf, tellBeliefs } from "./leader-views.ts";
import { Beliefs, reigns } from "./leadership.ts";
import { LEASED, renewedBy } from "./leases.ts";
import { logExcerpt, logTable } from "./log-table.ts";
import { logEntries } from "./logs.ts";
import { Journeys, type Place, placeInLog, placeWords } from "./operation-traces.ts";
import { CHANGED } from "./operations.ts";
import { tellMoment } from "./raft-causes.ts";
import { ruleOf } from "./raft-rules.ts";
import { tellRecovery } from "./recovery.ts";
import { tellSetting } from "./settings.ts";
import type { Told } from "./told.ts";
import { disownedWrite, makerOf } from "./value-origin.ts";
import { breaches } from "./violations.ts";

export const explainer: Explainer = {
  violation: explain,
  anomalies,
  leaders: reigns,
  lastProgress: ({ trace }) => trace.findLast(({ kind }) => kind === "carried-out")?.time,
  diagram: {
    kinds: [
      { name: "election", pattern: /^(?:vote|would|I would|yes|no|timeout-now|transfer)\b/ },
      { name: "replication", pattern: /^(?:append|has|refuses|snapshot|propose)\b/ },
    ],
    routine: /^(?:heartbeat|alive|append nothing|has \d|refuses)/,
    marks: {
      "become-leader": "★",
      "become-candidate": "◆",
      "become-pre-candidate": "◇",
      "vote-granted": "✓",
      "quorum-lost": "▽",
      "log-truncated": "✂",
      "snapshot-restored": "▣",
      crash: "✖",
      exit: "✖",
    },
  },
};

function explain(violation: Violation): Explanation {
  const told = lookInside(violation);
  const { run, scene, anomaly, verdict, witness, until } = told;
  const rivals = rivalsOf(told);
  const origin = originOf(run, anomaly, witness) ?? disownedWrite(run, witness, until);
  const related = origin === undefined ? [] : [origin.operation];
  const concerned = [...related.filter((operation) => !witness.includes(operation)), ...witness];
  const finding = findingOf(told, rivals, concerned);
  const { proof, rest } = listedOperations(told, related);
  const moment = witness.length > 0 ? [] : tellMoment(run, scene, verdict.evidence ?? null, anomaly);
  const { causes, effects } = tellCauses(told, rivals, concerned);
  const logs = logExcerpt(told, [...proof, ...rest], [...causes, ...moment]);
  return {
    headline: tellHeadline(told, rivals, finding),
    observed: [
      ...whatHappened(told, origin?.sentence),
      ...(finding?.known === "lost write" && anomaly.name === "stale read"
        ? ["So it looks from outside; but the write was not late, it was lost."]
        : []),
      ...moment.slice(0, 1),
    ],
    related,
    causes: [...causes, ...moment.slice(1)],
    effects,
    beliefs: tellBeliefs(told, rivals),
    guarantee: finding === undefined ? theRule(told) : [finding.promise],
    setting: tellSetting(
      run,
      [...proof, ...rest],
      logs.rows.map(({ entry }) => entry),
    ),
    covers: ["raft-invariants", "ground-truth"],
    column: {
      title: "In the log",
      of(operation) {
        // A watch is answered again and again.
        const place = operation.f === "watch" ? undefined : told.placeOf(operation);
        return place && placeWords(place);
      },
    },
    tables: [logTable(logs)],
    moments: firstRuleBroken(told),
  };
}

function lookInside(violation: Violation): Told {
  const { run, scene, verdict, until } = violation;
  const exchanges = new Exchanges(run);
  const journeys = new Journeys(run);
  // By the time that an answer arrives, the node may believe something else.
  const answeredAt = (operation: Operation): Nanos =>
    exchanges.lastAnswerTo(operation)?.sent ?? operation.completeTime;
  const placeOf = (operation: Operation): Place | undefined =>
    placeInLog(journeys, operation, {
      node: operation.node,
      time: answeredAt(operation),
      ...(LEASED.has(operation.f) ? renewedBy(run, operation) : undefined),
      what: exchanges.lastAnswerTo(operation)?.what,
    });
  const isCrash = run.result?.verdicts.includes(verdict) !== true;
  return {
    ...violation,
    ...(isCrash ? strongest(crashVerdicts(run)) : undefined),
    beliefs: new Beliefs(run, scene.reigns),
    journeys,
    log: logEntries(run, until),
    exchanges,
    placeOf,
    answeredAt,
    forbidden: breaches(run, scene.nodes, scene.reigns).filter(({ time }) => time <= until),
  };
}

function whatHappened(told: Told, origin = ""): string[] {
  const { run, journeys, exchanges, anomaly, scene, witness, from, until } = told;
  const sentences = [
    ...tellElection(anomaly),
    // What is not in the log has no time but that at which it was sent.
    statement(told, anomaly.name === CHANGED ? "asked at" : "at"),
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

/** Undefined unless it is a rule of raft that broke. */
function theRule(told: Told): string[] | undefined {
  const { anomaly } = told;
  const rule = anomaly.guarantee.startsWith("raft: ") ? ruleOf(anomaly.name) : undefined;
  if (rule === undefined) return undefined;
  const demands = demandedOf(told);
  const first = demands === undefined ? "" : `and ${anomaly.name}: `;
  const said = promise(anomaly.guarantee);
  return [
    ...(demands === undefined ? [] : [sentence(demands)]),
    `${sentence(first + rule.demands)} ${rule.otherwise}`,
    // What a state machine holds is not the protocol's business.
    ...(said === undefined || anomaly.name === "equal-state" ? [] : [said]),
  ];
}

function firstRuleBroken({ run }: Told): Moment[] {
  const verdict = run.result?.verdicts.find(({ checker }) => checker === "raft-invariants");
  const time = verdict && momentOf(verdict);
  return time === undefined ? [] : [{ title: "The first rule of raft breaks", time }];
}

/** What reports can say of this store from its trace and its messages. */
import { familyOf } from "../../../core/checker.ts";
import type { Plan } from "../../../core/plan.ts";
import type { Explainer, Explanation } from "../../../reports/explain/explainer.ts";
import { statementOf } from "../../../reports/explain/headline.ts";
import { factsOf, type Incident, listedOperations } from "../../../reports/explain/incident.ts";
import { leadersOf } from "../../../reports/explain/leadership.ts";
import { at } from "../../../reports/html/format.ts";
import { parsePlan } from "../../plan.ts";
import { brokenInvariant, disruption, minorityElections, roleOf, rolesAt, trigger } from "./consensus.ts";
import { anomalies, requirementOf } from "./glossary.ts";
import { logTable } from "./log-table.ts";
import { heldLogs, isFor, logEntries } from "./logs.ts";
import { divergence, fates, lag } from "./replication.ts";
import { caughtUp, faultyRestore } from "./snapshots.ts";

export const explainer: Explainer = {
  violation: explain,
  anomalies,
  leaders: (run, _, end) => leadersOf(run, end, roleOf),
  lastProgress: ({ trace }) => trace.findLast(({ kind }) => kind === "carried-out")?.time,
  diagram: {
    kinds: [
      {
        name: "election",
        types: ["vote", "vote-response", "pre-vote", "pre-vote-response", "timeout-now", "transfer-leader"],
      },
      { name: "replication", types: ["append", "append-response", "snapshot", "propose"] },
    ],
    routineTypes: ["heartbeat", "heartbeat-response", "append-response"],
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

function explain(incident: Incident): Explanation {
  const { run, anomaly, witness, until } = incident;
  const log = logEntries(run, until);
  const { proof, rest } = listedOperations(incident);
  const { index } = factsOf(incident);
  const concerned = log.filter(
    (entry) => entry.index === index || witness.some((operation) => isFor(entry, operation)),
  );
  const invariant = brokenInvariant(incident);
  const restore = invariant && faultyRestore(incident);
  const diverged = divergence(incident, log);
  const roles = rolesAt(incident, until);
  const isStuck = witness.length === 0 && familyOf(anomaly.guarantee) === "liveness";
  const steps = [
    ...minorityElections(incident),
    ...(diverged?.byTwoLeaders === true ? [diverged] : []),
    ...(invariant === undefined ? [] : [restore ?? invariant]),
    ...disruption(incident),
    ...caughtUp(incident, concerned),
    ...(diverged?.byTwoLeaders === false && restore === undefined ? [diverged] : []),
    ...lag(incident, concerned),
    ...fates(incident, concerned),
    ...(isStuck ? roles.map((text) => ({ text, time: until })) : trigger(incident)),
  ];
  const requirement = requirementOf(anomaly.name);
  const faulty = [diverged?.index, index].find(Number.isInteger) as number | undefined;
  const { against } = incident.window;
  const written = against && concerned.findLast((entry) => isFor(entry, against));
  const marked =
    faulty === undefined
      ? written && { index: written.index, label: `the ${against.f}` }
      : { index: faulty, label: "at fault" };
  const nodes = heldLogs(run, incident.scene.nodes, until);
  return {
    logs: nodes.length > 0 ? { time: until, nodes, marked } : undefined,
    title: diverged?.byTwoLeaders ? statementOf(anomaly).ofTwoLeaders : undefined,
    ...(restore && {
      title: "Replica divergence",
      headline: `Replica divergence: ${restore.clause}`,
      period: [restore.time, restore.time],
    }),
    steps,
    causes: steps.toSorted((a, b) => a.time - b.time).map(({ time, text }) => `${at(time)}: ${text}`),
    beliefs: roles.map((text) => `${at(until)}: ${text}`),
    guarantee: requirement === undefined ? undefined : [requirement],
    setting: changedOptions(run.plan),
    column: {
      title: "Log index",
      of: (operation) =>
        log
          .flatMap((entry) => (isFor(entry, operation) ? `${entry.index} (term ${entry.term})` : []))
          .join(", ") || undefined,
    },
    tables: [
      logTable(
        incident,
        log,
        [...concerned.map((entry) => entry.index), diverged?.index, invariant?.index],
        [...proof, ...rest],
      ),
    ],
    moments: invariant && [{ title: "First invariant violation", time: invariant.time }],
  };
}

function changedOptions(plan: Plan): string[] {
  const usual = parsePlan({});
  const changed = (["raftkv", "network", "disk"] as const).flatMap((part) => {
    const defaults = new Map(Object.entries(usual[part]));
    return Object.entries(plan[part] ?? {}).flatMap(([name, value]) =>
      JSON.stringify(value) === JSON.stringify(defaults.get(name))
        ? []
        : `${part}.${name} = ${JSON.stringify(value)}`,
    );
  });
  return changed.length === 0 ? [] : [`Not at their defaults: ${changed.join(", ")}.`];
}

/** What reports can say of a store with etcd's API from its requests and responses alone. */
import type { Anomaly } from "../../../core/checker.ts";
import type { Explainer, Explanation } from "../../../reports/explain/explainer.ts";
import { meaning } from "../../../reports/explain/glossary.ts";
import { inOrder } from "../../../reports/explain/scene.ts";
import { statement } from "../../../reports/explain/story.ts";
import { listedOperations, type Violation } from "../../../reports/explain/violation.ts";
import { byErrors, byResponses, findingWords } from "./findings.ts";
import { tellPreparations, tellRequests } from "./requests.ts";
import { tellShown } from "./revisions.ts";
import { originOf } from "./value-origin.ts";
import { tellReplayed } from "./watches.ts";

/** Nodes are probed with writes. */
export const anomalies: NonNullable<Explainer["anomalies"]> = {
  "no recovery": {
    what: "nodes took no writes again after the cluster had been healed",
    known: "loss of liveness",
  },
};

export const explainer: Explainer = { anomalies, violation: explain };

function explain(violation: Violation): Explanation {
  const { run, anomaly, witness } = violation;
  const origin = originOf(run, anomaly, witness);
  const related = origin === undefined ? [] : [origin.operation];
  const aborted = anomaly.name === "aborted read" ? [...related, ...witness] : [];
  const finding =
    byErrors(aborted.flatMap(({ type, error }) => (type === "fail" ? error : []))) ?? byResponses(violation);
  const { proof, rest } = listedOperations(violation, related);
  return {
    headline: finding && findingWords(finding, meaning(anomaly.name)?.known ?? anomaly.name),
    observed: [
      ...tellElection(anomaly),
      statement(violation),
      ...(origin === undefined ? [] : [origin.sentence]),
    ],
    related,
    causes: inOrder([
      ...tellShown(violation),
      ...(anomaly.guarantee.startsWith("watch") ? tellReplayed(run.history, anomaly, witness) : []),
    ]),
    guarantee: finding && [finding.promise],
    setting: [...tellRequests(run.plan, [...proof, ...rest]), ...tellPreparations(run.plan)],
  };
}

export function tellElection({ guarantee }: Anomaly): string[] {
  return guarantee.startsWith("election")
    ? ["This is about an election among clients, whose terms are not those of raft."]
    : [];
}

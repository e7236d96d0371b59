/** What a run lacks in the cluster that the setting `kubernetes` names. It injects no fault, and leaves nothing behind. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Attached } from "../../../cluster/attached/attachment.ts";
import { foreignFaults } from "../../../cluster/attached/kubernetes/leftovers.ts";
import { type Pod, podsOf, whyDown } from "../../../cluster/attached/kubernetes/pods.ts";
import { PortForwards } from "../../../cluster/attached/kubernetes/port-forwards.ts";
import {
  type AgentSetting,
  describeSet,
  ForbiddenSet,
  type StatefulSet,
} from "../../../cluster/attached/kubernetes/stateful-set.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import { LINK_FAULTS } from "../../attached/allowed.ts";
import { ATTACHED } from "../../attached/backend.ts";
import { obstacleTo, USUAL } from "../../attached/pod-faults.ts";
import { attachedIn } from "../../project/attached.ts";
import type { Project } from "../../project/config.ts";
import { resolveAll } from "../../run/resolve.ts";
import { supportOf } from "../examine.ts";
import { admissionOf, imageOf } from "./agent.ts";
import { NEEDS, permissionsOfAgent, permissionsOfUser, userOf } from "./permissions.ts";
import type { Point, Points } from "./points.ts";

export interface Examined {
  readonly system: string;
  readonly context?: string | undefined;
  readonly namespace?: string;
  readonly pods?: readonly string[];
  readonly features: Points;
  /** The faults that a run can inject, which are none unless it is ready. */
  readonly faults: readonly string[];
  /** Whether nothing that a run needs is known to be missing. */
  readonly isReady: boolean;
}

/** How long a port-forward gets to report that nothing listens. */
const REFUSAL_MS = 2_000;

export async function examineKubernetes(system: SystemDefinition, project: Project): Promise<Examined> {
  let attached: Attached;
  try {
    attached = attachedIn(project).clusterOf(system, USUAL);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { system: system.name, features: await unreadable(error), faults: [], isReady: false };
  }
  const set = attached.kubernetes as StatefulSet;
  const { context, namespace, agent } = set;
  const [user, listed] = await Promise.all([userOf(set), podsOf(set).catch(() => undefined)]);
  const permissions = [...NEEDS.tester.permissions, ...(agent ? NEEDS.cleaner.permissions : [])];
  const [own, ofWitness] = await Promise.all([
    permissionsOfUser(set, { ...NEEDS.tester, permissions }, user),
    permissionsOfUser(set, NEEDS.witness, user),
  ]);
  const running = listed?.filter((pod) => pod.running !== undefined && !pod.isDeleted) ?? [];
  const [port, ofAgent] = await Promise.all([
    "has" in own ? portOf(set, running) : {},
    agent && examineAgent(set, agent, running, user, attached.patienceMs),
  ]);
  const foreign = foreignFaults(listed ?? []);
  const features: Points = {
    StatefulSet: { has: describeSet(set).replace(/^StatefulSet /, "") },
    pods: listed === undefined ? { unknown: "they cannot be listed" } : podsIn(set, listed),
    ...(foreign !== undefined && { "pods without faults": { lacks: foreign } }),
    ...port,
    ...(set.risks.length > 0 && {
      "safe deletion of pods": { lacks: set.risks.join(" "), isOptional: true },
    }),
    [`your permissions in namespace ${namespace}`]: own,
    "logs and events of the pods": "lacks" in ofWitness ? { ...ofWitness, isOptional: true } : ofWitness,
    ...ofAgent?.points,
  };
  const support = supportOf(ATTACHED, system.name, project);
  const isReady =
    !("lacks" in support) && Object.values(features).every((each) => !("lacks" in each) || each.isOptional);
  const absent = absentFaults(set, ofAgent?.others ?? []);
  const faults = isReady ? injectable(system, project).filter((name) => !absent.has(name)) : [];
  const byReason = [...new Set(absent.values())].map((lacks): [string, Point] => [
    [...absent.keys()].filter((name) => absent.get(name) === lacks).join(", "),
    { lacks, isOptional: true },
  ]);
  const isSure = Object.values(features).every((each) => !("unknown" in each));
  const ofNodes = faults.filter((name) => !LINK_FAULTS.includes(name));
  const ofClients = faults.filter((name) => LINK_FAULTS.includes(name));
  const summary: Point = isReady
    ? {
        has: `of ${system.name}${isSure ? "" : ", if what was not checked is in order"}: ${ofNodes.join(", ") || "none in the pods"}`,
      }
    : { lacks: "lacks" in support ? support.lacks : "a run needs what is missing above" };
  return {
    ...{ system: system.name, context, namespace, pods: set.pods, faults, isReady },
    features: {
      ...features,
      faults: summary,
      ...(ofClients.length > 0 && {
        "faults of connections": {
          has: `of Faultline's clients only, and never between pods: ${ofClients.join(", ")}`,
        },
      }),
      ...Object.fromEntries(byReason),
    },
  };
}

/** Unlike the list of `supportOf`, it leaves out the faults that need more pods. */
function injectable({ name: system }: SystemDefinition, project: Project): string[] {
  const { rows } = resolveAll({ place: ATTACHED, system, faults: [] }, project).faultTable();
  return rows.flatMap(({ name, refusal }) => (refusal === undefined ? name : []));
}

async function unreadable(error: UsageError): Promise<Points> {
  if (!(error instanceof ForbiddenSet)) return { "the settings": { lacks: error.message } };
  const { place } = error;
  const permissions = await permissionsOfUser(place, NEEDS.tester, await userOf(place));
  return {
    StatefulSet: { lacks: error.reason },
    [`your permissions in namespace ${place.namespace}`]: permissions,
  };
}

function podsIn(set: StatefulSet, listed: readonly Pod[]): Point {
  const pods = set.pods.map((name) => [name, listed.find((pod) => pod.name === name)] as const);
  const down = pods.filter(([, pod]) => pod?.running === undefined || pod.isDeleted);
  return down.length === 0
    ? { has: pods.map(([name, pod]) => `${name} on ${pod?.machine}`).join(", ") }
    : { lacks: down.map(([name, pod]) => `${name} ${whyDown(pod)}`).join("; ") };
}

/** A port-forward accepts every connection, so only a refusal is known. The agent connects to a pod's address instead. */
async function portOf(set: StatefulSet, [pod]: readonly Pod[]): Promise<Points> {
  if (pod === undefined) return {};
  const forwards = new PortForwards(set);
  const socket = await forwards.dial(pod).catch(() => undefined);
  socket?.on("error", () => {}).resume();
  await sleep(REFUSAL_MS);
  const why = forwards.failures.get(pod.name);
  await forwards.close();
  socket?.destroy();
  if (why === undefined) return {};
  const { port, declaredPorts, agent } = set;
  const isDeclared = declaredPorts.includes(port);
  const hint =
    isDeclared || declaredPorts.length === 0 ? "" : `; the pod declares ${declaredPorts.join(", ")}`;
  const lacks = `it cannot be reached in pod ${pod.name} (${why})${hint}; check kubernetes.port`;
  return { [`port ${port}`]: { lacks, isOptional: isDeclared && agent !== undefined } };
}

async function examineAgent(
  set: StatefulSet,
  agent: AgentSetting,
  running: readonly Pod[],
  user: string | undefined,
  patienceMs: number,
): Promise<{ readonly points: Points; readonly others: readonly string[] }> {
  const [ofStarter, ofAgent, admission] = await Promise.all([
    permissionsOfUser(agent, NEEDS.starter, user),
    permissionsOfAgent(set, agent),
    admissionOf(agent),
  ]);
  const machines = [...new Set(running.flatMap(({ machine }) => machine ?? []))].sort();
  const hasNoAccount = "lacks" in admission && /no (namespace|service account)/.test(admission.lacks);
  const { image, others } =
    "lacks" in ofStarter || hasNoAccount || machines.length === 0
      ? { image: { unknown: "it can be tried once the problems above are fixed" }, others: [] }
      : await imageOf(set, agent, machines, patienceMs);
  const points = {
    [`your permissions for the agent's namespace ${agent.namespace}`]: ofStarter,
    "the agent's pod": admission,
    [`the agent's permissions in namespace ${set.namespace}`]: ofAgent,
    [`image ${agent.image}`]: image,
  };
  return { points, others };
}

/** Why each of the usual faults is missing. `others` are the machines that are not x86-64. */
function absentFaults(set: StatefulSet, others: readonly string[]): ReadonlyMap<string, string> {
  const ofClocks =
    others.length > 0
      ? `it needs x86-64, unlike machine ${others.join(", ")}; name the other faults with --faults`
      : undefined;
  return new Map(
    USUAL.flatMap((name) => {
      const why = obstacleTo(name, set) ?? (name === "clock" ? ofClocks : undefined);
      return why === undefined ? [] : [[name, why] as const];
    }),
  );
}

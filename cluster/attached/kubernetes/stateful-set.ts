/** Looks up the StatefulSet that the setting `kubernetes` names. */
import { unlessThrown } from "../../../core/attempt.ts";
import { suggestion } from "../../../core/plan/names.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { KubernetesAttachment } from "../definition.ts";
import { kubectlSync, type Where } from "./kubectl.ts";
import { ownPods, type PodObject, selectorOf } from "./pods.ts";
import { pendingUpdateOf, type Rollout } from "./revisions.ts";
import { risksOf } from "./risks.ts";

/** Plain data. */
export interface StatefulSet extends Where {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** The name of its headless Service, if it has one. */
  readonly service: string;
  readonly pods: readonly string[];
  /** The container that runs the store. */
  readonly container: string;
  readonly port: number;
  /** Those of all containers. */
  readonly declaredPorts: readonly number[];
  readonly agent: AgentSetting | undefined;
  /** True if the pods use the network of their machine, so that a rule for a pod would hit the machine. */
  readonly hasHostNetwork: boolean;
  /** The names of the containers that the kubelet restarts if a probe fails. */
  readonly probed: readonly string[];
  /** Why no pod may be deleted, if the StatefulSet had a pending update when it was looked up. */
  readonly pendingUpdate: string | undefined;
  /** What deleting a pod can do with this manifest, in sentences. */
  readonly risks: readonly string[];
  /** The command that examines this cluster, for the remedies of errors. */
  readonly doctor: string;
}

export interface AgentSetting extends Where {
  readonly image: string;
  readonly namespace: string;
}

export interface Container {
  readonly name: string;
  readonly image: string;
  readonly imagePullPolicy?: string;
  readonly ports?: readonly { readonly containerPort: number }[];
  readonly volumeMounts?: readonly { name: string; mountPath: string; readOnly?: boolean }[];
  readonly readinessProbe?: object;
  readonly livenessProbe?: object;
  readonly startupProbe?: object;
}

export interface SetSpec {
  readonly replicas: number;
  readonly serviceName?: string;
  readonly podManagementPolicy: string;
  readonly ordinals?: { readonly start?: number };
  readonly volumeClaimTemplates?: readonly { readonly metadata: { readonly name: string } }[];
  readonly template: {
    readonly spec: {
      readonly containers: readonly Container[];
      readonly initContainers?: readonly Container[];
      readonly volumes?: readonly { readonly name: string }[];
      readonly hostNetwork?: boolean;
    };
  };
}

type Manifest = Rollout & {
  readonly metadata: { readonly namespace: string; readonly uid: string };
  readonly spec: SetSpec;
};

/** The user may not read the StatefulSet. */
export class ForbiddenSet extends UsageError {
  readonly place: Where & { readonly namespace: string };
  readonly reason: string;

  constructor(place: ForbiddenSet["place"], reason: string, doctor: string) {
    super(`kubernetes: ${reason}; for the command that grants the permissions, run ${doctor}`);
    this.place = place;
    this.reason = reason;
  }
}

export const DOCTOR = "npx faultline doctor";

/** The namespace that the shipped manifest makes for the agent. */
const AGENT_NAMESPACE = "faultline";

/** The result names the context, so that a later change of the current context moves no fault. Throws UsageError. */
export function findStatefulSet(setting: KubernetesAttachment, doctor = DOCTOR): StatefulSet {
  const { statefulSet: name, port, agent } = setting;
  const context =
    setting.context ?? unlessThrown(() => kubectlSync({}, ["config", "current-context"]).trim());
  const manifest = manifestOf(name, { context, namespace: setting.namespace }, doctor);
  const { metadata, spec } = manifest;
  if (spec.replicas === 0)
    throw new UsageError(`kubernetes: StatefulSet ${name} has no replicas; scale it up`);
  const { containers, initContainers = [], hostNetwork } = spec.template.spec;
  const all = [...initContainers, ...containers];
  const store = containerOf(containers, setting);
  const set = {
    ...{ context, name, port, doctor, namespace: metadata.namespace, uid: metadata.uid },
    service: spec.serviceName ?? "",
    pods: Array.from({ length: spec.replicas }, (_, i) => `${name}-${(spec.ordinals?.start ?? 0) + i}`),
    container: store.name,
    declaredPorts: all.flatMap(({ ports = [] }) => ports.map(({ containerPort }) => containerPort)),
    agent: agent && { context, image: agent.image, namespace: agent.namespace ?? AGENT_NAMESPACE },
    hasHostNetwork: hostNetwork === true,
    probed: all
      .filter(({ livenessProbe, startupProbe }) => livenessProbe ?? startupProbe)
      .map(({ name }) => name),
    risks: risksOf(spec, store),
  };
  // If the pods cannot be listed, a run says so before its first fault.
  const words = ["get", "pods", `--selector=${selectorOf(set)}`, "--output=json"];
  const objects: readonly PodObject[] = unlessThrown(() => JSON.parse(kubectlSync(set, words)).items) ?? [];
  const revisions = ownPods(objects, set).map(({ revision }) => revision);
  return { ...set, pendingUpdate: pendingUpdateOf(manifest, revisions) };
}

/** Such as "StatefulSet etcd in namespace default of context staging". */
export function describeSet({ name, namespace, context }: StatefulSet): string {
  return `StatefulSet ${name} in namespace ${namespace}${context === undefined ? "" : ` of context ${context}`}`;
}

function manifestOf(name: string, where: Where, doctor: string): Manifest {
  try {
    return JSON.parse(kubectlSync(where, ["get", `statefulset/${name}`, "--output=json"]));
  } catch (error) {
    const { message } = error as Error;
    if (message.startsWith("kubectl is not")) throw new UsageError(`kubernetes: ${message}`);
    const place = Object.entries(where).flatMap(([part, value]) => (value ? `${part} ${value}` : []));
    const reason = `StatefulSet ${name} cannot be read${place.length > 0 ? ` in ${place.join(", ")}` : ""} (${message})`;
    const [, namespace] = /forbidden.* in the namespace "([^"]+)"/i.exec(message) ?? [];
    if (namespace !== undefined) throw new ForbiddenSet({ ...where, namespace }, reason, doctor);
    const remedy = /^(statefulsets|namespaces)\S* .* not found/.test(message)
      ? "check statefulSet and namespace with kubectl get statefulsets --all-namespaces"
      : "check the context with kubectl config get-contexts, and that kubectl reaches its cluster";
    throw new UsageError(`kubernetes: ${reason}; ${remedy}`);
  }
}

/** A fault in a sidecar would test nothing, so the container is never guessed. A proxy may declare the clients' port. */
function containerOf(all: readonly Container[], { container }: KubernetesAttachment): Container {
  const names = all.map(({ name }) => name);
  const found = all.find(({ name }) => (container === undefined ? all.length === 1 : name === container));
  if (found !== undefined) return found;
  throw new UsageError(
    container === undefined
      ? `kubernetes: the pods have the containers ${names.join(", ")}; name the one that runs the store with kubernetes.container`
      : `kubernetes.container: the pods have no container ${container}; ${suggestion(container, names)}`,
  );
}

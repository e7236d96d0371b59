/** Follows pods through the API, and reduces each to what a run needs to know. */
import { setTimeout as sleep } from "node:timers/promises";
import { unlessThrown } from "../../../core/attempt.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { IN_REACH } from "./agent/protocol.ts";
import { LastingKubectl, listed, type Where } from "./kubectl.ts";
import type { StatefulSet } from "./stateful-set.ts";

/** One life of a pod. Its replacement has the same name and another `uid`. */
export interface Pod {
  readonly name: string;
  readonly uid: string;
  /** The revision of the StatefulSet that it was made from. */
  readonly revision: string | undefined;
  /** The digest of the store's image, once that has been pulled. */
  readonly image: string | undefined;
  /** The Kubernetes node that runs it, once it has been scheduled. */
  readonly machine: string | undefined;
  /** The names of the variables that its manifest sets in the store's container, without those of `envFrom`. */
  readonly variables: readonly string[];
  /** Empty before it has a network, and once its addresses may have gone to other pods. */
  readonly addresses: readonly string[];
  /** The ID of the store's container while that runs. */
  readonly running: string | undefined;
  /** How the store's container has last ended. */
  readonly exit: Exit | undefined;
  /** Since when its sandbox has been ready. Undefined if it is not ready, or if Kubernetes is older than 1.29. */
  readonly sandboxSince: string | undefined;
  /** Why the container does not run, such as "ImagePullBackOff". */
  readonly waiting: { readonly reason: string; readonly message?: string } | undefined;
  /** How its other containers have last ended, except for init containers that have done their work. */
  readonly otherExits: readonly { readonly container: string; readonly exit: Exit }[];
  /** The first of its containers that has never run. */
  readonly unstarted: { readonly container: string; readonly reason: string } | undefined;
  /** Whether any of its containers runs, such as a sidecar. A deleted pod is replaced only after the last. */
  readonly isBusy: boolean;
  readonly isReady: boolean;
  readonly isDeleted: boolean;
  readonly finalizers: readonly string[];
  /** True from when an agent can inject faults into it until that agent, or a later one, has healed them. */
  readonly mayHaveFaults: boolean;
}

export interface Exit {
  readonly containerID: string;
  readonly exitCode: number;
  readonly reason?: string;
  readonly message?: string;
  readonly startedAt?: string;
  readonly finishedAt?: string;
}

interface ContainerState {
  readonly running?: object;
  readonly waiting?: Pod["waiting"];
  readonly terminated?: Exit;
}

interface ContainerStatus {
  readonly name: string;
  readonly containerID?: string;
  readonly imageID?: string;
  readonly state: ContainerState;
  readonly lastState?: ContainerState;
}

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
}

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: object;
}

export interface PodObject {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels?: { readonly [name: string]: string };
    readonly annotations?: { readonly [name: string]: string };
    readonly deletionTimestamp?: string;
    readonly finalizers?: readonly string[];
    readonly ownerReferences?: readonly { readonly uid: string }[];
  };
  readonly spec: {
    readonly nodeName?: string;
    readonly containers?: readonly { readonly name: string; readonly env?: readonly Variable[] }[];
    readonly initContainers?: readonly { readonly name: string; readonly restartPolicy?: string }[];
  };
  readonly status: {
    readonly phase?: string;
    readonly reason?: string;
    readonly message?: string;
    readonly podIPs?: readonly { readonly ip: string }[];
    readonly conditions?: readonly Condition[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly containerStatuses?: readonly ContainerStatus[];
  };
}

const RETRY_MS = 1_000;
/** After so many watches in a row that show nothing, the pods count as out of sight. */
const FAILURES = 5;

/** The pods of a StatefulSet. Pods that only have the same names or labels are never among them. */
export class Pods {
  /** Set if the API could not be watched for a while. */
  failure: string | undefined;
  readonly #pods = new Map<string, Pod>();
  readonly #listeners = new Set<(pod: Pod) => void>();
  readonly #ending = new AbortController();
  #ended: Promise<void> | undefined;

  /** The caller must call `close`. Rejects with UsageError. */
  async watch(set: StatefulSet): Promise<void> {
    for (const pod of await podsOf(set)) this.#pods.set(pod.name, pod);
    const note = (object: PodObject, isGone: boolean): void => {
      if (!isOwned(object, set)) return;
      const pod = podOf(object, set.container, isGone);
      this.#pods.set(pod.name, pod);
      for (const listener of [...this.#listeners]) listener(pod);
    };
    this.#ended = watchPods(set, selectorOf(set), this.#ending.signal, note, (why) => {
      this.failure ??= why;
    });
  }

  get(name: string): Pod | undefined {
    return this.#pods.get(name);
  }

  /** Calls `listener` with each change. The function returned ends that. */
  subscribe(listener: (pod: Pod) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Resolves to the pod of that name once it passes the test, or to undefined after the time or at the close. */
  async until(name: string, test: (pod: Pod) => boolean, ms: number): Promise<Pod | undefined> {
    const over = new AbortController();
    let unsubscribe = (): void => {};
    const passed = new Promise<Pod>((resolve) => {
      const look = (pod: Pod | undefined): unknown => pod?.name === name && test(pod) && resolve(pod);
      unsubscribe = this.subscribe(look);
      look(this.get(name));
    });
    const signal = AbortSignal.any([over.signal, this.#ending.signal]);
    const late = sleep(ms, undefined, { signal }).catch(() => undefined);
    return Promise.race([passed, late]).finally(() => {
      unsubscribe();
      over.abort();
    });
  }

  async close(): Promise<void> {
    this.#ending.abort();
    await this.#ended;
  }
}

/** Rejects with UsageError. */
export async function podsOf(set: StatefulSet): Promise<Pod[]> {
  const objects = await listed<PodObject>(set, "pods", `--selector=${selectorOf(set)}`).catch(
    (error: Error) => {
      throw new UsageError(`kubernetes: the pods cannot be listed (${error.message}); run ${set.doctor}`);
    },
  );
  return ownPods(objects, set);
}

export function ownPods(objects: readonly PodObject[], set: Pick<StatefulSet, "uid" | "container">): Pod[] {
  return objects.filter((each) => isOwned(each, set)).map((each) => podOf(each, set.container));
}

/** Calls `listener` with each pod and each of its changes, until `signal` is aborted. */
export async function watchPods(
  where: Where & { readonly namespace: string },
  selector: string,
  signal: AbortSignal,
  listener: (pod: PodObject, isGone: boolean) => void,
  onFailure: (why: string) => void,
): Promise<void> {
  const path = `/api/v1/namespaces/${where.namespace}/pods?watch=1&labelSelector=${encodeURIComponent(selector)}`;
  // The API server ends every watch after some time. The next watch begins with all pods as they are.
  for (let failures = 1; !signal.aborted; failures++) {
    const watch = new LastingKubectl(where, ["get", "--raw", path], (line) => {
      const { type, object } = unlessThrown(() => JSON.parse(line), {});
      if (object?.kind !== "Pod" || signal.aborted) return;
      failures = 0;
      listener(object, type === "DELETED");
    });
    const close = (): unknown => watch.close();
    signal.addEventListener("abort", close);
    const why = await watch.ended;
    signal.removeEventListener("abort", close);
    if (failures === FAILURES) onFailure(why);
    if (failures > 0) await sleep(RETRY_MS, undefined, { signal }).catch(() => {});
  }
}

export function podOf({ metadata, spec, status }: PodObject, container: string, isGone = false): Pod {
  const all = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  const own = all.find(({ name }) => name === container);
  const isOver = isGone || status.phase === "Failed" || status.phase === "Succeeded";
  const unstarted = all.find((each) => each.state.waiting && exitOf(each) === undefined);
  const runsOnce = (name: string): boolean =>
    spec.initContainers?.some((each) => each.name === name && each.restartPolicy !== "Always") === true;
  const condition = (type: string, value: "True" | "False"): Condition | undefined =>
    status.conditions?.find((each) => each.type === type && each.status === value);
  return {
    name: metadata.name,
    uid: metadata.uid,
    revision: metadata.labels?.["controller-revision-hash"],
    image: own?.imageID?.split("@").at(-1) || undefined,
    machine: spec.nodeName,
    variables: (spec.containers?.find(({ name }) => name === container)?.env ?? []).flatMap(
      ({ name, value, valueFrom }) => (value || valueFrom ? name : []),
    ),
    addresses: isOver ? [] : (status.podIPs ?? []).map(({ ip }) => ip),
    running: own?.state.running && !isOver ? bare(own.containerID) : undefined,
    exit: own && exitOf(own),
    sandboxSince: condition("PodReadyToStartContainers", "True")?.lastTransitionTime,
    waiting: own?.state.terminated
      ? { reason: own.state.terminated.reason ?? "Terminated" }
      : (own?.state.waiting ?? condition("PodScheduled", "False")),
    otherExits: all.flatMap((each) => {
      const exit = each === own ? undefined : exitOf(each);
      return exit && !(exit.exitCode === 0 && runsOnce(each.name)) ? { container: each.name, exit } : [];
    }),
    unstarted: unstarted && {
      container: unstarted.name,
      reason: unstarted.state.waiting?.reason ?? "Pending",
    },
    isBusy: !isOver && all.some(({ state }) => state.running),
    isReady: condition("Ready", "True") !== undefined,
    isDeleted: isOver || metadata.deletionTimestamp !== undefined,
    finalizers: isGone ? [] : (metadata.finalizers ?? []),
    mayHaveFaults: metadata.annotations?.[IN_REACH] !== undefined,
  };
}

function exitOf({ state, lastState }: ContainerStatus): Exit | undefined {
  const exit = state.terminated ?? lastState?.terminated;
  return exit && { ...exit, containerID: bare(exit.containerID) };
}

/** The ID of a container, without the name of its runtime. */
function bare(id = ""): string {
  return id.replace(/^.*\/\//, "");
}

/** Why a pod does not run, to follow its name. */
export function whyDown(pod: Pod | undefined): string {
  if (pod === undefined) return "does not exist";
  if (pod.isDeleted) return "has been deleted, and has no replacement yet";
  const { reason = "Pending", message } = pod.waiting ?? {};
  return `is in the state ${reason}${message ? ` (${message.split("\n", 1)[0]})` : ""}`;
}

export function selectorOf({ pods }: Pick<StatefulSet, "pods">): string {
  return `statefulset.kubernetes.io/pod-name in (${pods.join(",")})`;
}

function isOwned({ metadata }: PodObject, set: Pick<StatefulSet, "uid">): boolean {
  return metadata.ownerReferences?.some(({ uid }) => uid === set.uid) === true;
}

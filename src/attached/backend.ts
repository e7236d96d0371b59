/** `--place attached`: a cluster that somebody else runs (docs/guides/attached.md). */
import { type Attached, applying, attach } from "../../cluster/attached/attachment.ts";
import { CLEANUP, confirmationOf, faultsOf, healOf } from "../../cluster/attached/commands.ts";
import type { Attachment, KubernetesAttachment } from "../../cluster/attached/definition.ts";
import { findStatefulSet, type StatefulSet } from "../../cluster/attached/kubernetes/stateful-set.ts";
import { layoutOf, sized } from "../../cluster/attached/layout.ts";
import { abilitiesOf, adminOf } from "../../cluster/attached/operator.ts";
import { Redactor } from "../../cluster/attached/secrets.ts";
import { attachStage } from "../../cluster/attached/stage.ts";
import { requireReal } from "../../cluster/real/require-real.ts";
import type { Backend } from "../../core/backend.ts";
import type { Fault } from "../../core/fault.ts";
import type { SwarmHints } from "../../core/plan/hints.ts";
import type { Plan } from "../../core/plan.ts";
import { LONG } from "../../core/secrets/secrets.ts";
import { optionsOf } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { adapted, commandsOf, isAllowed, onEvidence } from "./allowed.ts";
import { isPodFault, onPods, usualPodFaults } from "./pod-faults.ts";

export const ATTACHED = "attached";

/** What the command line says. It is plain data, for worker threads. */
export interface Attaching {
  readonly attachments: readonly Attachment[];
  /** The user has agreed to the faults. */
  isConfirmed: boolean;
  /** The command line of `doctor` for the same cluster. */
  readonly doctor?: string;
  /** The StatefulSets that have been looked up, by their settings. Every thread hits those that the user was shown. */
  statefulSets?: { readonly [setting: string]: StatefulSet };
}

/** What a project declares. Its own workloads and faults are trusted to be safe on the cluster. */
export interface Declared {
  readonly attached?: { readonly [system: string]: Attachment | undefined } | undefined;
  readonly workloads?: readonly WorkloadFactory<unknown>[] | undefined;
  readonly faults?: readonly Fault[] | undefined;
}

export interface AttachedBackend extends Backend<SystemDefinition> {
  readonly attaching: Attaching;
  /** The names of the faults that the system's commands give. It reads no file. */
  commanded(system: SystemDefinition): string[];
  /** Whether the setting `kubernetes` applies to the system. It calls no kubectl. */
  hasPods(system: SystemDefinition): boolean;
  /** The cluster, with only those commands, and only the agent, that a run with these faults may use. Throws UsageError. */
  clusterOf(system: SystemDefinition, faults: readonly string[]): Attached;
}

/** `others` are the backends that run nodes themselves. */
export function attachedBackend(
  others: readonly Backend<SystemDefinition>[],
  project: Declared = {},
  attaching: Attaching = { attachments: [], isConfirmed: false },
): AttachedBackend {
  const layersOf = (system: SystemDefinition): Attachment[] =>
    [system.attached, project.attached?.[system.name], ...attaching.attachments].filter(
      (each) => each !== undefined,
    );
  const read = new Map<string, Attached>();
  const attachedOf = (system: SystemDefinition): Attached => {
    if (layersOf(system).length === 0 && !hasNodes(system))
      throw new UsageError(
        `system ${system.name} does not say how a node runs; give it a program or an image (see docs/guides/systems.md), or add --endpoints URL to test one that runs already`,
      );
    if (!read.has(system.name)) read.set(system.name, attach(system, layersOf(system), findOnce));
    return read.get(system.name) as Attached;
  };
  const findOnce = (setting: KubernetesAttachment): StatefulSet => {
    const key = JSON.stringify(setting);
    const set = attaching.statefulSets?.[key] ?? findStatefulSet(setting, attaching.doctor);
    attaching.statefulSets = { ...attaching.statefulSets, [key]: set };
    return set;
  };
  const hasNodes = (system: SystemDefinition): boolean => others.some((other) => other.runs(system));
  const isOwn = (fault: string): boolean => project.faults?.some(({ name }) => name === fault) === true;
  const usualFaults = (system: SystemDefinition): readonly string[] => {
    const { place = hasNodes(system) ? undefined : ATTACHED, faults } = system.defaults ?? {};
    const ofPods = backend.hasPods(system)
      ? usualPodFaults(attachedOf(system).kubernetes as StatefulSet)
      : [];
    return (place === ATTACHED ? faults : undefined) ?? [...ofPods, ...backend.commanded(system)];
  };

  const backend: AttachedBackend = {
    name: ATTACHED,
    summary:
      "a cluster that somebody else runs, at --endpoints: faults by your commands, and in the clients' links",
    deterministic: false,
    isShared: true,
    attaching,
    // Simulated nodes have clients that open no sockets.
    runs: ({ node, simulation, program, places }) =>
      places === undefined && (program !== undefined || (node ?? simulation) === undefined),
    commanded: (system) =>
      faultsOf([
        ...new Set(applying(layersOf(system)).flatMap(({ commands = {} }) => Object.keys(commands))),
      ]),
    hasPods: (system) => applying(layersOf(system)).some(({ kubernetes }) => kubernetes !== undefined),
    clusterOf(system, faults) {
      const { commands, kubernetes, ...rest } = attachedOf(system);
      const hitsPods = faults.some((fault) => isOwn(fault) || isPodFault(fault));
      const names = faults.flatMap((fault) => commandsOf(fault, commands, isOwn(fault)));
      const used = [CLEANUP, ...names, ...names.map(healOf), ...names.map(confirmationOf)];
      return {
        ...rest,
        kubernetes:
          kubernetes?.agent === undefined || hitsPods ? kubernetes : { ...kubernetes, agent: undefined },
        commands: Object.fromEntries(Object.entries(commands).filter(([name]) => used.includes(name))),
      };
    },
    complete: (input, system) => ({
      ...sized(input, system, attachedOf(system)),
      faults: input.faults ?? [...usualFaults(system)],
    }),
    swarm(system): SwarmHints {
      const { workloads, onlyFor, notFor, options = {} } = system.swarm ?? {};
      // The other options configure the servers, which Faultline does not start.
      const drawn = Object.entries(options).filter(([name]) => system.tenancy?.clientOptions.includes(name));
      const kept = {
        ...(workloads && { workloads }),
        ...(onlyFor && { onlyFor }),
        ...(notFor && { notFor }),
      };
      return { ...kept, faults: usualFaults(system), options: Object.fromEntries(drawn) };
    },
    refuses(workload, system) {
      const own = [...(system.workloads ?? []), ...(project.workloads ?? [])];
      if (own.includes(workload) || isAllowed(workload)) return undefined;
      return "it changes the whole cluster, or needs one to itself";
    },
    place: (system, connect) => ({
      name: ATTACHED,
      summary: backend.summary,
      systems: [system.name],
      events: [],
      abilities(plan) {
        requireReal(plan);
        requireUnchanged(plan, system);
        layoutOf(plan, system, attachedOf(system));
        requireNoSecret(plan, system, attachedOf(system));
        return new Set([
          "processes",
          "links",
          "connections",
          "commands",
          "recovery",
          "requests",
          ...abilitiesOf(adminOf(system)),
          ...(attachedOf(system).kubernetes?.agent ? (["clocks"] as const) : []),
        ] as const);
      },
      adapt(fault) {
        const { commands, targets, kubernetes } = attachedOf(system);
        const ofPods =
          kubernetes && !isOwn(fault.name) ? onPods(fault, kubernetes, adminOf(system)) : undefined;
        if (ofPods !== undefined) return ofPods;
        const form = isOwn(fault.name) ? fault : adapted(fault, commands, targets.length, adminOf(system));
        return typeof form === "string" ? form : onEvidence(form, commands, isOwn(fault.name));
      },
      services: (plan) => layoutOf(plan, system, attachedOf(system)).services,
      async boot(plan, { remains }, needs = new Set()) {
        if (needs.size > 0 && !attaching.isConfirmed)
          throw new UsageError(
            "faults on an attached cluster need your consent; add --yes, or from code { yes: true }",
          );
        const isProxied = needs.has("connections") || (needs.has("links") && plan.faults.some(isOwn));
        return attachStage({
          plan,
          system,
          connect,
          isProxied,
          needs,
          remains,
          attached: backend.clusterOf(system, plan.faults),
        });
      },
    }),
  };
  return backend;
}

function requireUnchanged(plan: Plan, system: SystemDefinition): void {
  const field = (["regions", "upgrade", "nodeVersions"] as const).find((name) => plan[name] !== undefined);
  if (field !== undefined || (plan.bug !== "" && system.tenancy !== undefined))
    throw new UsageError(
      `${field ?? "bug"}: Faultline does not start the nodes of an attached cluster; leave it out`,
    );
}

/** A plan is stored as it is. The options of built-in systems take no login. */
function requireNoSecret(plan: Plan, system: SystemDefinition, { secrets }: Attached): void {
  const redactor = new Redactor(secrets.filter(({ length }) => length >= LONG));
  const options = system.tenancy === undefined ? Object.entries(Object(optionsOf(system, plan))) : [];
  for (const [name, value] of [...options, ...Object.entries(plan.workloadOptions)]) {
    const text = JSON.stringify(value) ?? "";
    if (redactor.text(text) !== text)
      throw new UsageError(
        `option ${name} holds a secret, and options are stored; use --password or --header instead`,
      );
  }
}

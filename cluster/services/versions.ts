/**
 * Nodes that run different versions. A version is a set of the system's own options, so a plan can start nothing by
 * naming one that it could not start by setting those options for all nodes.
 */
import { z } from "zod";
import type { NodeId } from "../../core/history/op.ts";
import { suggestion } from "../../core/plan/names.ts";
import type { Plan, Version } from "../../core/plan.ts";
import { optionsOf } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { NodeContext, RealSystem } from "./program.ts";
import { servicesOf } from "./services.ts";

type Backend = NodeContext["backend"];
type Options = { readonly [option: string]: unknown };

/** What a version that is one word sets: the first of these options that the system has. */
const OPTIONS: { readonly [backend in Backend]: readonly string[] } = {
  processes: ["binary", "version"],
  docker: ["image", "version", "binary"],
};

export const NO_UPGRADE = "name the new version by --upgrade-to VERSION";

/** The plan as one node sees it: with that node's options for the system. Throws UsageError. */
export function planOfNode(
  system: RealSystem,
  plan: Plan,
  backend: Backend,
  node: NodeId,
  upgraded = false,
): Plan {
  const initial = withVersion(system, plan, backend, plan.nodeVersions?.[node], `nodeVersions.${node}`);
  return upgraded ? withVersion(system, initial, backend, plan.upgrade?.to, "upgrade.to") : initial;
}

/** The plan with the options that a version stands for. Throws UsageError that begins with `source`. */
export function withVersion(
  system: RealSystem,
  plan: Plan,
  backend: Backend,
  version: Version | undefined,
  source: string,
): Plan {
  if (version === undefined) return plan;
  let changed: Options;
  try {
    changed = typeof version === "object" ? version : optionsFor(system, backend, String(version));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`${source}: ${error.message}`);
  }
  const own = { ...plan, [system.name]: { ...Object(Reflect.get(plan, system.name)), ...changed } };
  optionsOf(system, own, source);
  return own;
}

function optionsFor({ name, options, versions }: RealSystem, backend: Backend, version: string): Options {
  if (versions?.options !== undefined) return versions.options(version, backend);
  const shape: { readonly [option: string]: z.ZodType } = options instanceof z.ZodObject ? options.shape : {};
  const option = OPTIONS[backend].find((each) => Object.hasOwn(shape, each));
  if (option === undefined)
    throw new UsageError(
      `system ${name} has no option ${OPTIONS[backend].join(" or ")} that ${version} could be the value of; declare one and use it in its ${backend === "docker" ? "image" : "program"}, or give the version as a map of options`,
    );
  return {
    [option]:
      shape[option]?.safeParse(version).success || !/^[\d.]+$/.test(version) ? version : Number(version),
  };
}

/** What a plan's upgrade does to one node. */
export interface Change {
  readonly node: NodeId;
  /** The options that differ, as text. */
  readonly from: string;
  readonly to: string;
  /** No node can go back once all have been changed. */
  readonly isFinal: boolean;
}

/** Of the nodes that do not run the new version from the start. */
export function changesOf(
  system: RealSystem,
  plan: Plan,
  backend: Backend,
  nodes: readonly NodeId[],
): Change[] {
  return nodes.flatMap((node) => {
    const [before, after] = [false, true].map(
      (upgraded): Options => Object(optionsOf(system, planOfNode(system, plan, backend, node, upgraded))),
    ) as [Options, Options];
    const differing = Object.keys({ ...before, ...after }).filter(
      (name) => JSON.stringify(before[name]) !== JSON.stringify(after[name]),
    );
    if (differing.length === 0) return [];
    const isFinal = system.versions?.isFinal?.(before, after) === true;
    return [{ node, from: labelOf(before, differing), to: labelOf(after, differing), isFinal }];
  });
}

function labelOf(options: Options, names: readonly string[]): string {
  const text = (value: unknown): string => (typeof value === "string" ? value : JSON.stringify(value));
  const set = names.filter((name) => options[name] !== undefined);
  if (set.length === 0) return `no ${names.join(", ")}`;
  if (names.length === 1 && typeof options[names[0] as string] === "string")
    return text(options[names[0] as string]);
  return set.map((name) => `${name}=${text(options[name])}`).join(" ");
}

/**
 * Throws UsageError unless the plan's versions can run together, and its upgrade changes what is started. `started`
 * checks what a node would run before or after the upgrade, and returns it.
 */
export function checkVersions(
  system: RealSystem,
  plan: Plan,
  backend: Backend,
  nodes: readonly NodeId[],
  started: (node: NodeId, upgraded: boolean) => unknown,
): void {
  const { nodeVersions = {}, upgrade } = plan;
  if (Object.keys(nodeVersions).length === 0 && upgrade === undefined) return;
  for (const node of Object.keys(nodeVersions))
    if (!nodes.includes(node))
      throw new UsageError(`nodeVersions: there is no node ${node}; ${suggestion(node, nodes)}`);
  if (system.services !== undefined) {
    for (const service of servicesOf(system, plan))
      checkVersions(service.definition, service.plan, backend, service.nodes, started);
    return;
  }
  const examine = (node: NodeId, upgraded: boolean): { options: unknown; start: string } => {
    const own = planOfNode(system, plan, backend, node, upgraded);
    const options = optionsOf(system, own);
    system.check?.(own, options);
    return { options, start: JSON.stringify(started(node, upgraded)) };
  };
  const pairs = nodes.map((node) => [examine(node, false), examine(node, true)] as const);
  system.versions?.check?.(
    plan,
    pairs.map(([first, last]) => [first.options, last.options]),
  );
  if (upgrade === undefined) return;
  const changes = changesOf(system, plan, backend, nodes);
  if (changes.length === 0)
    throw new UsageError("upgrade.to: all nodes run that version from the start; name another");
  if (pairs.every(([first, last]) => first.start === last.start))
    throw new UsageError(
      `upgrade.to: system ${system.name} starts the same with ${changes[0]?.to} as with ${changes[0]?.from}; use the option in its ${backend === "docker" ? "image, " : ""}command or env`,
    );
  if (upgrade.rollback && changes.length === 1 && changes[0]?.isFinal)
    throw new UsageError(
      `upgrade.rollback: system ${system.name} cannot go back once all nodes are upgraded, and there is only one to upgrade; add nodes, or leave out the rollback`,
    );
}

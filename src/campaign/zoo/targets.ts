/** The planted bugs of a system, as the zoo and an aimed hunt look for them. */

import { lookUp } from "../../../core/plan/names.ts";
import type { Bug } from "../../../core/system.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import { equivalentMutants, plantedBugs } from "../../../systems/raftkv/bugs/catalogue.ts";
import { raftkv } from "../../../systems/raftkv/system.ts";
import { type Registry, systemOf } from "../../registry.ts";
import type { Settings } from "../../settings/spellings.ts";

/** What a hunt looks for, and where. The name "" stands for no bug, with which nothing must be found. */
export interface BugTarget extends Pick<Bug, "name" | "workload" | "plan"> {
  readonly system?: string;
  /** Plan fields by their path, which every run of the hunt has. */
  readonly overrides?: Settings | undefined;
}

export interface Planted extends BugTarget, Bug {
  /** The checker that must find it, its area, and what it is modelled on: only the built-in store says. */
  readonly checker?: string;
  readonly area?: string;
  readonly reference?: string;
}

/** A bug that says nothing of what exposes it can only be hunted blind. */
export function isAimed({ workload, plan }: BugTarget): boolean {
  return workload !== undefined || plan !== undefined;
}

/** The one named; else the project's first, if it declares bugs and has these; else the built-in store. Throws UsageError. */
export function systemWith(
  bugs: readonly string[],
  named: string | undefined,
  project: Registry,
): SystemDefinition {
  const system = systemOf({ system: named }, project);
  const has = ({ bugs: own = [] }: SystemDefinition): boolean =>
    own.length > 0 && bugs.every((bug) => own.some(({ name }) => name === bug));
  if (has(system)) return system;
  if (named === undefined && (has(raftkv) || !system.bugs?.length)) return raftkv;
  if (system.bugs?.length) return system;
  throw new UsageError(
    `system ${system.name} has no planted bugs; list them in its bugs (see docs/reference/planted-bugs.md)`,
  );
}

/** Those named, or else all. Throws UsageError. */
export function plantedIn(system: SystemDefinition, names: readonly string[] = []): readonly Planted[] {
  const all: readonly Planted[] =
    system === raftkv ? plantedBugs.map((bug) => ({ ...bug, summary: bug.mutation })) : (system.bugs ?? []);
  const chosen = names.length === 0 ? all : names.map((name) => lookUp("bug", name, all));
  return chosen.map((bug) => ({ ...bug, system: system.name }));
}

/** Mutations that violate no guarantee. */
export function equivalentsIn(system: SystemDefinition): readonly BugTarget[] {
  return system === raftkv ? equivalentMutants.map((mutant) => ({ ...mutant, system: system.name })) : [];
}

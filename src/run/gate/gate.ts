/**
 * The gate before every plan that comes from data: a report, a run directory, a campaign's directory, a task on the
 * queue. A value that could name a program counts only if the project or the command line declares it.
 */

import { z } from "zod";
import { isObject } from "../../../core/history/json.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { declareSettings } from "../../../core/secrets/declared.ts";
import { withTexts } from "../../../core/secrets/secrets.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { type Registry, systemOf } from "../../registry.ts";
import { localPaths } from "../../store/local-paths.ts";
import { secretVariables, textsOf } from "../../store/masks.ts";
import {
  REFERENCE,
  referenceTo,
  referringField,
  restored,
  withSecrets,
} from "../../store/secrets/references.ts";
import type { Untrusted } from "../../store/stored-json.ts";
import { type Allowance, allowanceFor, allowFlag } from "./allowance.ts";
import { type Declaration, declaredBy, declaredByWorkloads, loadedSystem, schemaOf } from "./declarations.ts";
import { guardedValues, type Leaf, leavesOf } from "./guarded-values.ts";

/** Maps the path of a setting to its permitted values, which are keyed by their text. */
type Known = ReadonlyMap<string, ReadonlyMap<string, unknown>>;

export class Gate {
  readonly #registry: Registry;
  readonly #allowances: readonly Allowance[];
  /** A cache by system name. It is filled on demand, since most plans have no guarded value. */
  readonly #known = new Map<string | undefined, Known>();

  constructor(registry: Registry, allowances: readonly Allowance[] = []) {
    this.#registry = registry;
    this.#allowances = allowances;
  }

  /** A gate that also lets these values pass. */
  allowing(allowances: readonly Allowance[]): Gate {
    return new Gate(this.#registry, [...this.#allowances, ...allowances]);
  }

  /**
   * Returns the plan as trusted. Otherwise throws a UsageError that begins with `source` and names the flags that would
   * allow it.
   */
  admit<Plan extends PlanInput>(received: Plan | Untrusted<Plan>, source: string): Plan {
    systemOf(received, this.#registry);
    const plan = this.#withWholePaths(this.#withSecrets(received as Plan, source));
    this.require([plan], source);
    return plan;
  }

  /** Checks plans as `admit` does, but leaves them unchanged. Their systems need not be loaded. */
  require(plans: readonly PlanInput[], source: string, how = "add"): void {
    const missing = this.#missing(plans.map((plan) => this.#withSecrets(plan, source)));
    if (missing.length === 0) return;
    const paths = [...new Set(missing.map(([path]) => path))].join(", ");
    const [values, them] = missing.length === 1 ? ["that value", "it"] : ["those values", "them"];
    throw new UsageError(
      `${source}: ${paths} could name a program, module, image or host, and the project does not declare ${values}; if you trust ${them}, ${how} ${missing.map(allowFlag).join(" ")}`,
    );
  }

  /** The flags without which these plans are refused. */
  flagsFor(plans: readonly PlanInput[]): readonly string[] {
    return this.#missing(plans).map(allowFlag);
  }

  /** For a plan inside other JSON, which is left without defaults. Parsing throws what `admit` throws. */
  schema(source: string, how?: string): z.ZodType<PlanInput> {
    return z.custom<PlanInput>(isObject, "is not a plan").superRefine((plan) => {
      systemOf(plan, this.#registry);
      this.require([plan], source, how);
    });
  }

  #missing(plans: readonly PlanInput[]): readonly Allowance[] {
    const all = plans.flatMap((plan) => this.#undeclared(plan).map(({ path }) => allowanceFor(plan, path)));
    return [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
  }

  #undeclared(plan: PlanInput): readonly Leaf[] {
    return Object.entries(plan)
      .flatMap(([field, value]) => {
        const rule = schemaOf(field, plan, this.#registry);
        return rule === undefined ? [] : guardedValues(value, [field], rule);
      })
      .filter(
        ({ path, value }) => !this.#knownAt(path, plan).has(textOf(value)) && !this.#allowsItems(path, value),
      );
  }

  /** A list may also be allowed item by item. A declared one is never taken apart: its words could make another command. */
  #allowsItems(path: readonly string[], value: unknown): boolean {
    const items = this.#allowances
      .filter(([name]) => name === path.join("."))
      .map(([, item]) => textOf(item));
    return Array.isArray(value) && value.every((item) => items.includes(textOf(item)));
  }

  #knownAt(path: readonly string[], plan: PlanInput): ReadonlyMap<string, unknown> {
    return this.#knownFor(plan).get(path.join(".")) ?? new Map();
  }

  #knownFor(plan: PlanInput): Known {
    const system = loadedSystem(plan, this.#registry);
    const known =
      this.#known.get(system?.name) ??
      knownOf(this.#allowances, [
        ...declaredByWorkloads(this.#registry),
        ...(system === undefined ? [] : declaredBy(system, this.#registry)),
      ]);
    this.#known.set(system?.name, known);
    return known;
  }

  /** Puts back the secrets of the environment and of declared values. In a report, a reference may stand for a whole value. */
  #withSecrets<Plan extends PlanInput>(plan: Plan, source: string): Plan {
    if (referringField(plan) === undefined) return plan;
    const known = [...this.#knownFor(plan)].map(([path, values]) => ({
      [path.replace(/^.*\./, "")]: [...values.values()],
    }));
    declareSettings(known);
    const values = [...secretVariables(), ...textsOf(known)].map(([, text]) => text);
    const whole = withTexts(restored(plan), (text) =>
      text.replace(REFERENCE, (found) => values.find((each) => referenceTo(each) === found) ?? found),
    );
    return withSecrets(whole, `${source}: the plan`);
  }

  /** A report has ./server and ~/server in place of this machine's paths. Those of declared values are put back. */
  #withWholePaths<Plan extends PlanInput>(plan: Plan): Plan {
    const shortened = localPaths();
    return this.#undeclared(plan).reduce((restored, { path, value }) => {
      const [, whole] =
        [...this.#knownAt(path, plan)].find(([text]) => shortened(text) === textOf(value)) ?? [];
      return whole === undefined ? restored : (withValue(restored, path, whole) as Plan);
    }, plan);
  }
}

function withValue(group: unknown, [name, ...rest]: readonly string[], value: unknown): unknown {
  return name === undefined
    ? value
    : { ...Object(group), [name]: withValue(Object(group)[name], rest, value) };
}

function knownOf(allowances: readonly Allowance[], declarations: readonly Declaration[]): Known {
  const known = new Map<string, Map<string, unknown>>();
  const settings = [...allowances, ...declarations.flatMap((each) => Object.entries(each))];
  for (const { path, value } of settings.flatMap(([name, inner]) => leavesOf(inner, [name]))) {
    const name = path.join(".");
    known.set(name, (known.get(name) ?? new Map<string, unknown>()).set(textOf(value), value));
  }
  return known;
}

/** The command line parses 7 as a number even for a string setting, so values are compared as text. */
function textOf(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

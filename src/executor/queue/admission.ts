/**
 * Which tasks a worker accepts. A plan picks systems, workloads and faults by name from the worker's own project. But a
 * setting may name a program, a module, an image or a flag, so its text must be known to the worker beforehand.
 */

import { z } from "zod";
import { NetworkOptions, parse, UsageError } from "../../../core/plan.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import type { Project } from "../../project/config.ts";
import { isDeterministic, systemOf } from "../../registry.ts";
import { assemble } from "../../run/assemble.ts";
import { quote } from "../../run/repeat-line.ts";
import { resolve, withDefaults } from "../../run/resolve.ts";
import type { TrialKind } from "../executor.ts";

/** A setting such as etcd.binary, and a value that the worker's operator allows for it. */
export type Allowance = readonly [path: string, value: unknown];

/** Groups of a plan whose text goes to workloads and faults only. Any other is checked, also one that is added later. */
const DATA = ["workloadOptions", "script", "faults"];
const DRAWS = 300;

export class Admission {
  readonly #project: Project;
  readonly #kinds: readonly TrialKind[];
  /** By the path of a setting. */
  readonly #known = new Map<string, Set<string>>();

  constructor(project: Project, kinds: readonly TrialKind[], allowances: readonly Allowance[]) {
    this.#project = project;
    this.#kinds = kinds;
    for (const [path, value] of [...project.systems.flatMap(declared), ...allowances]) {
      this.#learn(path, value);
      // kv.env.HOME=/home is a part of the setting kv.env.
      const [group, name, ...inner] = path.split(".");
      if (inner.length > 0) this.#learn(`${group}.${name}`, [inner, value]);
    }
  }

  /** The task as its kind's schema reads it. Throws UsageError that says why it is refused. */
  admit(name: string, data: unknown): unknown {
    const kind = this.#kinds.find((each) => each.name === name);
    if (kind === undefined) throw new UsageError(`no kind of trial is called ${name}`);
    const task = parse(kind.task, data, `a ${name} trial`);
    for (const plan of kind.plans(task)) {
      systemOf(plan, this.#project);
      for (const [group, settings] of Object.entries(plan))
        if (typeof settings === "object" && !DATA.includes(group))
          this.#requireKnown(group, Object(settings));
      // A machine that lacks a program or a privilege would break one trial after the other.
      if (!isDeterministic(withDefaults({ ...plan, faults: [] }, this.#project)))
        assemble(resolve(plan, this.#project), this.#project);
    }
    return task;
  }

  #learn(path: string, value: unknown): void {
    const known = this.#known.get(path) ?? new Set();
    for (const word of wordsOf(value)) known.add(word);
    this.#known.set(path, known);
  }

  #requireKnown(group: string, settings: object): void {
    for (const [name, value] of Object.entries(settings)) {
      const path = `${group}.${name}`;
      if (wordsOf(value).every((word) => this.#known.get(path)?.has(word))) continue;
      const setting = quote(`${path}=${typeof value === "string" ? value : JSON.stringify(value)}`);
      throw new UsageError(
        `${path} could name a program; to allow this value, start the worker with --allow ${setting}`,
      );
    }
  }
}

/** The values that a system itself gives settings: in its options' schema, its defaults and its swarm. */
function declared({ name, options, defaults, swarm }: SystemDefinition): readonly Allowance[] {
  const schema = options && z.toJSONSchema(options, { io: "input", unrepresentable: "any" });
  const inSchema = Object.entries(schema?.properties ?? {}).map(
    ([option, field]) => [option, namedIn(field)] as const,
  );
  const given = [swarm?.options, ...drawn(swarm)].flatMap((group) => Object.entries(Object(group)));
  const inGroup = (group: string, settings: readonly (readonly [string, unknown])[]): Allowance[] =>
    settings.map(([option, value]) => [`${group}.${option}`, value]);
  const byDefault = Object.entries(defaults ?? {}).flatMap(([group, settings]) =>
    typeof settings === "object" ? inGroup(group, Object.entries(Object(settings))) : [],
  );
  return [...inGroup(name, [...inSchema, ...given]), ...byDefault];
}

/** A function cannot be asked what it may give, so it is tried. */
function drawn(swarm: SystemDefinition["swarm"]): readonly unknown[] {
  const frame = { given: {}, faults: swarm?.faults ?? [], network: NetworkOptions.parse({}), input: {} };
  try {
    return Array.from({ length: DRAWS }, (_, seed) =>
      swarm?.draw?.({ ...frame, pick: (label, values) => seededRandom(seed).fork(label).pick(values) }),
    );
  } catch (error) {
    // A draw may ask a server for its version. One that is not installed must not keep the worker from other systems.
    if (error instanceof UsageError) return [];
    throw error;
  }
}

/** The values and field names that a JSON schema spells out. */
function namedIn(schema: unknown): readonly unknown[] {
  if (typeof schema !== "object" || schema === null) return [];
  return Object.entries(schema).flatMap(([keyword, inner]) => {
    if (["enum", "const", "default"].includes(keyword)) return [inner];
    if (keyword === "properties") return [...Object.keys(inner), ...Object.values(inner).flatMap(namedIn)];
    return namedIn(inner);
  });
}

/** Every string in a value, keys included. */
function wordsOf(value: unknown): readonly string[] {
  if (typeof value === "string") return [value];
  if (typeof value !== "object" || value === null) return [];
  return [...(Array.isArray(value) ? [] : Object.keys(value)), ...Object.values(value).flatMap(wordsOf)];
}

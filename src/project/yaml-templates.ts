/** Values of a YAML system whose strings are Liquid templates, and whose lists may have conditional and repeated items. */
import { Liquid } from "liquidjs";
import { z } from "zod";
import type { NumberedPeer, ServiceNodeContext } from "../../cluster/services/program.ts";
import { suggestion } from "../../core/plan/names.ts";
import { parse } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";

export type Variables = { readonly [name: string]: unknown };
/** Throws UsageError that names the field. */
export type Template<T = unknown> = (variables: Variables) => T;

/** A misspelt variable is an error, not an empty string. No template includes a file. */
const liquid = new Liquid({
  strictVariables: true,
  strictFilters: true,
  jsTruthy: true,
  templates: {},
  renderLimit: 2_000,
  memoryLimit: 1e7,
});

const LOOP = /^\s*(\w+)\s+in\s+(\S.*)$/;
export const Splice = z.strictObject({
  if: z.string().optional(),
  for: z.string().regex(LOOP, "write NAME in LIST, such as peer in peers").optional(),
  items: z.array(z.unknown()),
});

/** `where` names the value in errors: the file and the field. Throws UsageError. */
export function compile(value: unknown, where: string): Template {
  if (typeof value === "string") return compileText(value, where);
  if (Array.isArray(value)) return compileList(value, where);
  if (typeof value !== "object" || value === null) return () => value;
  // YAML reads {{ address }} as a map whose key is a map.
  const unquoted = Object.keys(value).find((key) => /^\{.*\}$/s.test(key));
  if (unquoted !== undefined)
    throw new UsageError(`${where}: a value that begins with {{ needs quotes; write "{${unquoted}}"`);
  const fields = Object.entries(value).map(
    ([name, field]) => [compileText(name, where), compile(field, `${where}.${name}`)] as const,
  );
  return (variables) =>
    Object.fromEntries(fields.map(([name, field]) => [name(variables), field(variables)]));
}

function compileText(text: string, where: string): Template<string> {
  const parsed = explained(where, {}, () => liquid.parse(text));
  return (variables) => explained(where, variables, () => liquid.renderSync(parsed, variables));
}

function compileList(items: readonly unknown[], where: string): Template<unknown[]> {
  const parts = items.map((item, i): Template<unknown[]> => {
    if (["if", "for", "items"].some((field) => Object.hasOwn(Object(item), field)))
      return compileSplice(item, `${where}.${i}`);
    const one = compile(item, `${where}.${i}`);
    return (variables) => [one(variables)];
  });
  return (variables) => parts.flatMap((part) => part(variables));
}

function compileSplice(value: unknown, where: string): Template<unknown[]> {
  const { if: condition = "true", for: loop, items } = parse(Splice, value, where);
  const [, name = "", list] = LOOP.exec(loop ?? "") ?? [];
  const holds = compileText(`{% if ${condition} %}yes{% endif %}`, `${where}.if`);
  const body = compileList(items, `${where}.items`);
  const rounds = (variables: Variables): Variables[] => {
    if (list === undefined) return [variables];
    const values: unknown = explained(`${where}.for`, variables, () => liquid.evalValueSync(list, variables));
    if (!Array.isArray(values)) throw new UsageError(`${where}.for: ${list} is not a list`);
    return values.map((each) => ({ ...variables, [name]: each }));
  };
  return (variables) => rounds(variables).flatMap((scope) => (holds(scope) === "" ? [] : body(scope)));
}

function explained<T>(where: string, variables: Variables, body: () => T): T {
  try {
    return body();
  } catch (error) {
    const [message = ""] = (error instanceof Error ? error.message : String(error)).split("\n");
    const [, missing] = /^undefined variable: ([^,\s]+)/.exec(message) ?? [];
    if (missing === undefined) throw new UsageError(`${where}: ${message}`);
    const path = missing.split(".");
    const parent = path.slice(0, -1).reduce<unknown>((group, field) => Object(group)[field], variables);
    const known = Object.keys(Object(parent));
    const hint = known.length === 0 ? "" : `; ${suggestion(path.at(-1) as string, known)}`;
    throw new UsageError(`${where}: there is no variable ${missing}${hint}`);
  }
}

/** The variables that the templates of both nodes and clients can use. `here` is the folder of the YAML file. */
export function nodeVariables(
  {
    name,
    nodes,
    options,
    plan,
    services,
  }: Pick<ServiceNodeContext, "name" | "options" | "plan" | "services"> & {
    readonly nodes: readonly NumberedPeer[];
  },
  here: string,
): Variables {
  const node = nodes.find((one) => one.name === name);
  const peers = nodes.filter((one) => one !== node);
  return { ...node, nodes, peers, services, options, bug: plan.bug, plan, here };
}

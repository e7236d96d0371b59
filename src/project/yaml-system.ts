/** A system described in YAML: the fields of `defineSystem`, with templates in place of functions (docs/yaml-systems.md). */
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { z } from "zod";
import type { NodeContext, Program } from "../../cluster/real/definition.ts";
import { type PlanInput, parse, UsageError } from "../../core/plan.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { planOf } from "../settings/spellings.ts";
import { parseSettings } from "../settings/text.ts";
import { yamlClients } from "./yaml-clients.ts";
import { yamlContainers } from "./yaml-containers.ts";
import { compile, nodeVariables } from "./yaml-templates.ts";

const Fields = z.record(z.string(), z.unknown());
const Pattern = z.string().transform((source, context) => {
  try {
    return new RegExp(source);
  } catch (error) {
    context.addIssue({ code: "custom", message: (error as Error).message });
    return z.NEVER;
  }
});

const SystemFile = z.strictObject({
  name: z.string().regex(/^[A-Za-z0-9][\w-]*$/, "use letters, digits and dashes"),
  summary: z.string().optional(),
  options: Fields.default({}),
  /** Summaries by name. */
  bugs: z.record(z.string(), z.string()).default({}),
  defaults: Fields.default({}),
  program: Fields.optional(),
  image: z.unknown().optional(),
  compose: z.unknown().optional(),
  ports: z.array(z.number().int().min(1).max(65_535)).optional(),
  logs: z
    .strictObject({
      fatal: Pattern.optional(),
      expectedExit: Pattern.optional(),
      events: z.record(z.string(), Pattern).optional(),
    })
    .optional(),
  failoverMs: z.number().positive().optional(),
  bootTimeoutMs: z.number().positive().optional(),
  quorum: z.enum(["all", "majority"]).optional(),
  syncsDirectories: z.boolean().optional(),
  versions: z.strictObject({ isFinal: z.boolean() }).optional(),
  clients: Fields,
});

const Scalar = z.union([z.string(), z.number(), z.boolean()]);
const Choice = z
  .strictObject({ default: Scalar, choices: z.array(Scalar).min(1) })
  .refine((option) => option.choices.includes(option.default), "the default is not among the choices");

/** Paths in the file are relative to its folder. Throws UsageError that names the file and the field. */
export function readSystemFile(path: string): SystemDefinition {
  const fields = parse(SystemFile, parseSettings(readText(path), path), path);
  const { options, bugs, defaults, program, image, compose, failoverMs, versions, clients, ...plain } =
    fields;
  if (program === undefined && image === undefined && compose === undefined)
    throw new UsageError(`${path}: does not say how a node runs; add program, image or compose`);
  const here = dirname(resolve(path));
  const schemas = Object.entries(options).map(([name, value]) => [
    name,
    optionSchema(value, `${path}: options.${name}`),
  ]);
  return {
    ...(plain as Pick<SystemDefinition, "name">),
    options: z.strictObject(Object.fromEntries(schemas)),
    bugs: Object.entries(bugs).map(([name, summary]) => ({ name, summary })),
    defaults: planOf([defaults], `${path}: defaults`) as PlanInput,
    ...(failoverMs !== undefined && { failoverMs: () => failoverMs }),
    ...(versions !== undefined && { versions: { isFinal: () => versions.isFinal } }),
    ...(program !== undefined && { program: programOf(program, `${path}: program`, here) }),
    ...yamlContainers({ image, compose }, path, here),
    ...yamlClients(clients, path, here),
  };
}

function readText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    throw new UsageError(
      `${path}: cannot be read: ${(error as NodeJS.ErrnoException).code ?? String(error)}`,
    );
  }
}

/** An option has the type of its default. */
function optionSchema(value: unknown, where: string): z.ZodType {
  if (typeof value === "boolean") return z.boolean().default(value);
  if (typeof value === "number") return z.number().default(value);
  // The command line reads `--set NAME.size=10` as a number.
  if (typeof value === "string") return Scalar.transform(String).default(value);
  if (Array.isArray(value)) return z.array(z.json()).default(value);
  if (value === null)
    throw new UsageError(
      `${where}: needs a default, which gives its type; write one, such as 0, false or ""`,
    );
  const { choices, default: usual } = parse(Choice, value, where);
  return z.literal(choices).default(usual);
}

/** The backend checks the fields of what this gives. */
function programOf(fields: unknown, where: string, here: string): (node: NodeContext) => Program {
  const template = compile(fields, where);
  return (node) => {
    const { listen, directory, founding, backend, imageVersion = "" } = node;
    const variables = { ...nodeVariables(node, here), listen, directory, founding, backend, imageVersion };
    const program = template(variables) as Program;
    // A container does not see the tester's files.
    if (backend === "docker") return program;
    const entries = Object.entries(program).map(([field, value]) => [
      field,
      withPaths(value, here, Object.keys(program.files ?? {})),
    ]);
    return Object.fromEntries(entries);
  };
}

/**
 * Commands run in the node's directory, so files beside the YAML file get absolute paths: a word that begins with ./ or
 * ../, and a program or its script (the first two words) that has a dot or a slash. `own` are the node's own files.
 */
function withPaths(value: unknown, here: string, own: readonly string[]): unknown {
  if (!Array.isArray(value)) return value;
  return value.map((word: unknown, i) => {
    if (typeof word !== "string")
      return typeof word === "boolean" ? String(word) : withPaths(word, here, own);
    const path = resolve(here, word);
    const named = /^\.\.?\//.test(word) || (i < 2 && /[./]/.test(word));
    const isOwn = own.some((file) => resolve(here, file) === path);
    return named && !isOwn && existsSync(path) && statSync(path).isFile() ? path : word;
  });
}

/** A system described in YAML: the fields of `defineSystem`, with templates in place of functions (docs/guides/systems.md). */
import { readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { z } from "zod";
import { Attachment } from "../../cluster/attached/definition.ts";
import { type PlanInput, parse } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { raftOf, withQuorum } from "../../protocols/raft/declaration.ts";
import { withComposeServices } from "../../systems/compose.ts";
import { withHttp } from "../../systems/connect.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { planOf } from "../settings/spellings.ts";
import { parseSettings } from "../settings/text.ts";
import { withEtcdClient, yamlClients } from "./yaml-clients.ts";
import { yamlContainers } from "./yaml-containers.ts";
import { NodeFields, nodeSettings, yamlServices } from "./yaml-services.ts";
import { keepWords } from "./yaml-words.ts";

const Fields = z.record(z.string(), z.unknown());

export const SystemFile = z.strictObject({
  $schema: z.string().optional(),
  name: z
    .string()
    .regex(/^[A-Za-z0-9][\w-]*$/, "use letters, digits and dashes")
    .describe("letters, digits and dashes"),
  summary: z.string().optional().describe("one sentence for `faultline list systems`"),
  options: Fields.default({}).describe(
    "defaults by name, which give the types; or `{ default: a, choices: [a, b] }`",
  ),
  bugs: z.record(z.string(), z.string()).default({}).describe("summaries by name, for `--bug`"),
  defaults: Fields.default({}).describe("plan settings"),
  ...NodeFields.shape,
  build: z
    .array(z.string())
    .min(1)
    .optional()
    .describe("a command that builds the project before the first run"),
  durable: z.boolean().optional().describe("false if the nodes keep nothing on disk"),
  compose: z.unknown().optional().describe("a compose file, or `file`, `nodes` and `env`"),
  services: z
    .union([z.string(), Fields], "expected services by name, or a compose file")
    .optional()
    .describe("services by name, or a compose file"),
  entry: z.string().optional().describe("the service that clients connect to"),
  quorum: z
    .enum(["all", "majority"])
    .optional()
    .describe("the nodes that must be up for the system to serve"),
  protocol: z
    .union([z.literal("raft"), Fields], "expected raft, or its name, fields, proto and membership")
    .optional()
    .describe("`raft`, or `name: raft` with `fields`, `proto` and `membership`"),
  journal: z.literal("raft").optional().describe("`raft` if each node writes a journal of its Raft"),
  versions: z
    .strictObject({ isFinal: z.boolean() })
    .optional()
    .describe("`isFinal`: no node can go back once all are upgraded"),
  clients: z
    .union([z.literal("etcd"), Fields], "expected clients by kind, or etcd")
    .describe("a program for each kind of client; or the built-in `etcd`, with any `user` and `password`"),
  attached: Attachment.optional().describe("where the system runs already"),
});

const Scalar = z.union([z.string(), z.number(), z.boolean()]);
export const Choice = z
  .strictObject({ default: Scalar, choices: z.array(Scalar).min(1) })
  .refine((option) => option.choices.includes(option.default), "the default is not among the choices");

/** Paths in the file are relative to its folder. Throws UsageError that names the file and the field. */
export function readSystemFile(path: string): SystemDefinition {
  const fields = parse(SystemFile, parseSettings(readText(path), path, undefined, keepWords), path);
  const {
    $schema: _,
    options,
    bugs,
    defaults,
    compose,
    services,
    versions,
    clients,
    attached,
    ...rest
  } = fields;
  const here = dirname(resolve(path));
  const schemas = Object.entries(options).map(([name, value]) => [
    name,
    optionSchema(value, `${path}: options.${name}`),
  ]);
  const { etcd, ...programs } = clients === "etcd" ? { etcd: true } : clients;
  const perNode = /^\s*(\d+)n\s*$/.exec(String(defaults.concurrency))?.[1];
  const declared: SystemDefinition = {
    ...(nodeSettings(rest, `${path}: `, here) as Pick<SystemDefinition, "name">),
    options: z.strictObject(Object.fromEntries(schemas)),
    bugs: Object.entries(bugs).map(([name, summary]) => ({ name, summary })),
    defaults: planOf([defaults], `${path}: defaults`) as PlanInput,
    ...(perNode !== undefined && { threadsPerNode: Number(perNode) }),
    ...(versions !== undefined && { versions: { isFinal: () => versions.isFinal } }),
    ...(services !== undefined && { services: yamlServices(services, path, here) }),
    ...yamlContainers({ compose }, `${path}: `, here),
    ...(attached !== undefined && {
      attached: { ...attached, directory: resolve(here, attached.directory ?? ".") },
    }),
    ...yamlClients(programs, path, here),
  };
  const system = etcd === undefined ? declared : withEtcdClient(declared, etcd, path);
  const raft = system.protocol && raftOf(system);
  const proto = raft?.proto && [raft.proto].flat().map((file) => resolve(here, file));
  const whole = withHttp(withQuorum(raft && proto ? { ...system, protocol: { ...raft, proto } } : system));
  return typeof compose === "string" ? withComposeServices(whole, resolve(here, compose)) : whole;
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

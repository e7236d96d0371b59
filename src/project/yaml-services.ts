/** How the nodes of a YAML system run: the fields of each of its services, or of the system if it has none. */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { z } from "zod";
import { withPaths } from "../../cluster/services/node-paths.ts";
import type { Program, ServiceNodeContext } from "../../cluster/services/program.ts";
import { int } from "../../core/plan/bounds.ts";
import { suggestion } from "../../core/plan/names.ts";
import { parse } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { builtinServices } from "../../systems/builtin-services.ts";
import { composeServices } from "../../systems/compose.ts";
import type { ServiceDefinition } from "../../systems/define.ts";
import { AdminRequest, yamlAdmin } from "./yaml-admin.ts";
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

const TlsFiles = z
  .strictObject({ ca: z.string(), cert: z.string(), key: z.string(), servername: z.string() })
  .partial();

export const NodeFields = z.strictObject({
  program: Fields.optional().describe("how a node is started"),
  image: z.unknown().optional().describe("the nodes' image: a name, or how to build one"),
  ports: z
    .array(int(1, 65_535))
    .optional()
    .describe("TCP ports of a node; it is up when the first accepts connections"),
  tls: z
    .union([z.boolean(), TlsFiles], "expected true, or ca, cert, key and servername")
    .optional()
    .describe("the first port speaks TLS: `true`, or the PEM files `ca`, `cert` and `key` of its clients"),
  logs: z
    .strictObject({
      fatal: Pattern.optional(),
      expectedExit: Pattern.optional(),
      events: z.record(z.string(), Pattern).optional(),
    })
    .optional()
    .describe("`fatal`, `expectedExit` and `events`, as regular expressions without slashes"),
  admin: z
    .record(z.string(), AdminRequest)
    .optional()
    .describe("an operator's requests by name, such as `rebuild: POST /rebuild`; each is a fault"),
  failoverMs: z.number().positive().optional().describe("how long a failover may take"),
  bootTimeoutMs: z.number().positive().optional().describe("how long a node may take to start"),
  syncsDirectories: z
    .boolean()
    .optional()
    .describe("the system syncs a directory after it creates or renames a file"),
  durableBoot: z.boolean().optional().describe("a power loss keeps what a node wrote at its first boot"),
});

export const Deployment = z.object({
  replicas: int(1).optional().describe("number of nodes"),
  dependsOn: z.array(z.string()).optional().describe("services that start before this one"),
  restart: z.boolean().optional().describe("restart a node that exits by itself"),
});
export const OwnService = NodeFields.extend({
  ...Deployment.shape,
  quorum: z
    .enum(["all", "majority"])
    .optional()
    .describe("the nodes that must be up for the service to serve"),
  ready: z
    .string()
    .startsWith("/")
    .optional()
    .describe("a path that responds to GET with 2xx once the node serves"),
});
/** Its other fields are options, which the service checks. */
const BuiltinService = Deployment.extend({ use: z.string() }).loose();

/** `given` may be a compose file. Throws UsageError that names the file and the field. */
export function yamlServices(
  given: string | { readonly [name: string]: unknown },
  file: string,
  here: string,
): { readonly [name: string]: ServiceDefinition } {
  if (typeof given === "string") return composeServices(resolve(here, given));
  const services = Object.entries(given).map(([name, value]) => {
    const where = `${file}: services.${name}`;
    const fields = typeof value === "string" ? { use: value } : value;
    if (!Object.hasOwn(Object(fields), "use"))
      return [name, nodeSettings(parse(OwnService, fields, where), `${where}.`, here)];
    const { use, ...options } = parse(BuiltinService, fields, where);
    if (!Object.hasOwn(builtinServices, use))
      throw new UsageError(
        `${where}: there is no built-in ${use}; ${suggestion(use, Object.keys(builtinServices))}`,
      );
    const located = Object.entries(options).map(([option, each]) => [option, beside(here, each)]);
    return [name, builtinServices[use]?.(Object.fromEntries(located))];
  });
  return Object.fromEntries(services);
}

/** Resolves the words of an option's value that begin with ./ or ../ against the folder `here`. */
function beside(here: string, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((each) => beside(here, each));
  return typeof value === "string" && /^\.\.?\/\S*$/.test(value) ? resolve(here, value) : value;
}

/** `fields` with functions in place of templates. `prefix` comes before a field's name in an error. */
export function nodeSettings(fields: z.output<typeof NodeFields>, prefix: string, here: string): object {
  const { program, image, failoverMs, tls, admin, ...plain } = fields;
  return {
    ...plain,
    ...(tls && { tls: () => readTls(tls === true ? {} : tls, prefix, here) }),
    ...(admin && { admin: yamlAdmin(admin, `${prefix}admin`, here) }),
    ...(failoverMs !== undefined && { failoverMs: () => failoverMs }),
    ...(program !== undefined && { program: programOf(program, `${prefix}program`, here) }),
    ...yamlContainers({ image }, prefix, here),
  };
}

function readTls({ servername, ...files }: z.output<typeof TlsFiles>, prefix: string, here: string): object {
  const texts = Object.entries(files).map(([field, file = ""]) => {
    try {
      return [field, readFileSync(resolve(here, file), "utf8")];
    } catch (error) {
      throw new UsageError(
        `${prefix}tls.${field} cannot be read (${Object(error).code}); give the path of a PEM file`,
      );
    }
  });
  return { servername, ...Object.fromEntries(texts) };
}

/** The backend validates the fields of the returned program. */
function programOf(fields: unknown, where: string, here: string): (node: ServiceNodeContext) => Program {
  const template = compile(fields, where);
  return (node) => {
    const { listen, directory, founding, backend, imageVersion = "" } = node;
    const variables = { ...nodeVariables(node, here), listen, directory, founding, backend, imageVersion };
    const program = template(variables) as Program;
    // A container does not see the tester's files.
    if (backend === "docker") return program;
    const own = Object.keys(program.files ?? {});
    const located = (value: unknown): unknown => {
      if (!Array.isArray(value)) return value;
      if (value.some((word) => typeof word === "object")) return value.map(located);
      return withPaths(value.map(String), here, own);
    };
    return Object.fromEntries(Object.entries(program).map(([field, value]) => [field, located(value)]));
  };
}

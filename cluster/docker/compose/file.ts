/** The subset of the compose format that Faultline runs. Every other key is refused by name. */
import fs from "node:fs";
import { dirname, join } from "node:path";
import util from "node:util";
import { split } from "shlex";
import { parse as parseYaml } from "yaml";
import { z } from "zod";
import { UsageError } from "../../../core/plan.ts";
import { interpolateAll, type Variables } from "./variables.ts";

const Text = z.union([z.string(), z.number(), z.boolean()]).transform(String);
const Flag = z.union([z.boolean(), z.stringbool()]);
const Count = z.coerce.number().int();
const Ignored = z.unknown().optional();
const Some = z.union([z.string().transform((one) => [one]), z.array(z.string())]);
const Words = z.union([z.string().transform((line) => split(line)), z.array(Text)]).nullish();
/** A name without a value takes that of the environment. */
const Pairs = z.union([
  z.record(z.string(), Text.nullable()),
  z.array(z.string()).transform((lines) => Object.fromEntries(lines.map(pairOf))),
]);

function pairOf(line: string): [string, string | null] {
  const at = line.indexOf("=");
  return at < 0 ? [line, null] : [line.slice(0, at), line.slice(at + 1)];
}

const Bytes = Text.pipe(z.string().regex(/^[\d.]+[kmg]?b?$/i, "expected a size, such as 512m")).transform(
  (text) =>
    Math.round(
      Number.parseFloat(text) * 1024 ** " kmg".indexOf(/[kmg]/.exec(text.toLowerCase())?.[0] ?? " "),
    ),
);
const Seconds = z
  .string()
  .regex(/^(?=.)(\d+m)?(\d+s)?$/, "expected a duration, such as 1m30s")
  .transform((text) => 60 * Number(/(\d+)m/.exec(text)?.[1] ?? 0) + Number(/(\d+)s/.exec(text)?.[1] ?? 0));

/** A list of names, or a table of their settings. */
function named<T extends z.ZodType>(settings: T) {
  const table = (given: unknown) =>
    Array.isArray(given) ? Object.fromEntries(given.map((name) => [name, {}])) : given;
  return z
    .preprocess(
      table,
      z.record(
        z.string(),
        z.preprocess((given) => given ?? {}, settings),
      ),
    )
    .default({});
}

/** A setting that has a short form. */
function expanded<T extends z.ZodType>(expand: (short: string) => unknown, long: T) {
  return z.preprocess((given) => (typeof given === "object" ? given : expand(String(given))), long);
}

const Volume = expanded(
  (short) => {
    const [source = "", target, mode = ""] = short.split(":");
    if (target === undefined) return { target: source };
    return {
      type: /^[./~]/.test(source) ? "bind" : "volume",
      source,
      target,
      read_only: mode.split(",").includes("ro"),
    };
  },
  z.strictObject({
    type: z.enum(["volume", "bind"]).default("volume"),
    source: z.string().optional(),
    target: z.string().startsWith("/", "expected an absolute path"),
    read_only: Flag.default(false),
  }),
);

/** Only the container's side counts: nothing is published. */
const Port = expanded((short) => ({ target: short.split(":").at(-1) }), z.looseObject({ target: Text }));

const ServiceFields = z.strictObject({
  image: z.string().min(1).optional(),
  build: expanded(
    (context) => ({ context }),
    z.strictObject({
      context: z.string().default("."),
      dockerfile: z.string().default("Dockerfile"),
      args: Pairs.default({}),
      target: z.string().optional(),
    }),
  ).optional(),
  platform: z.string().optional(),
  command: Words,
  entrypoint: Words,
  environment: Pairs.default({}),
  env_file: Some.default([]),
  user: Text.optional(),
  working_dir: z.string().optional(),
  hostname: z.string().optional(),
  container_name: z.string().optional(),
  networks: named(z.strictObject({ aliases: z.array(z.string()).default([]) })),
  ports: z.array(Port).default([]),
  expose: z.array(Port).default([]),
  volumes: z.array(Volume).default([]),
  tmpfs: Some.default([]),
  depends_on: named(
    z.strictObject({
      condition: z
        .enum(["service_started", "service_healthy", "service_completed_successfully"])
        .default("service_started"),
    }),
  ),
  healthcheck: z
    .strictObject({
      test: z.union([z.string().transform((line) => ["CMD-SHELL", line]), z.array(Text)]).optional(),
      disable: Flag.default(false),
      interval: Ignored,
      timeout: Ignored,
      retries: Ignored,
      start_period: Ignored,
      start_interval: Ignored,
    })
    .optional(),
  restart: Text.default("no"),
  profiles: z.array(z.string()).default([]),
  init: Flag.optional(),
  stop_signal: z.string().optional(),
  stop_grace_period: Seconds.optional(),
  cap_add: z.array(z.string()).optional(),
  cap_drop: z.array(z.string()).optional(),
  ulimits: z
    .record(
      z.string(),
      expanded((both) => ({ soft: both, hard: both }), z.strictObject({ soft: Count, hard: Count })),
    )
    .default({}),
  shm_size: Bytes.optional(),
  mem_limit: Bytes.optional(),
  labels: Ignored,
  logging: Ignored,
  tty: Ignored,
  stdin_open: Ignored,
});

const FileFields = z.strictObject({
  version: Ignored,
  name: Ignored,
  services: z.record(z.string().regex(/^\w[\w.-]*$/), ServiceFields),
  volumes: named(z.strictObject({ name: Ignored, labels: Ignored, driver: z.literal("local").optional() })),
  networks: named(z.strictObject({ name: Ignored, labels: Ignored, driver: z.literal("bridge").optional() })),
});

export type ComposeService = z.output<typeof ServiceFields>;

export interface ComposeFile {
  readonly services: { readonly [name: string]: ComposeService };
  readonly variables: Variables;
}

/** `given` overrides the environment, which overrides `.env` beside the file. Throws UsageError. */
export function readCompose(file: string, given: Variables): ComposeFile {
  const dotenv = join(dirname(file), ".env");
  const variables = { ...(fs.existsSync(dotenv) ? readEnvFile(dotenv) : {}), ...process.env, ...given };
  const document = withoutExtensions(parseYaml(fs.readFileSync(file, "utf8"), { merge: true }));
  const services = Object.entries(document.services ?? {}).map(([name, service]) => [
    name,
    withoutExtensions(service),
  ]);
  const result = FileFields.safeParse(
    interpolateAll({ ...document, services: Object.fromEntries(services) }, variables),
  );
  if (result.success) return { services: result.data.services, variables };
  const { issues } = result.error;
  const refused = issues.flatMap((issue) =>
    issue.code === "unrecognized_keys" ? issue.keys.map((key) => [...issue.path, key].join(".")) : [],
  );
  throw new UsageError(
    refused.length > 0
      ? `not supported: ${refused.join(", ")}; remove that, docs/docker.md lists what is`
      : issues.map(({ path, message }) => `${path.join(".")}: ${message}`).join("; "),
  );
}

export function readEnvFile(file: string): Variables {
  return util.parseEnv(fs.readFileSync(file, "utf8")) as Variables;
}

function withoutExtensions(table: unknown): { readonly [key: string]: unknown } {
  const entries = typeof table === "object" && table !== null ? Object.entries(table) : [];
  return Object.fromEntries(entries.filter(([key]) => !key.startsWith("x-")));
}

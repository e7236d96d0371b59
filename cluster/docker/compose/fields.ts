/** The keys of a compose file. Each takes effect, or is marked as unapplied; any other is refused by name. */
import { z } from "zod";
import { tcpPortsOf } from "../ports.ts";
import {
  Bytes,
  Count,
  expanded,
  Flag,
  fields,
  hostsOf,
  Ignored,
  Mode,
  named,
  Pairs,
  refused,
  Seconds,
  some,
  Text,
  unapplied,
  Words,
} from "./values.ts";

const OWN_NETWORK = "faults need each service at an address that Faultline chooses";
const OWN_MACHINE = "a run must not change this machine";
const NEW_VOLUMES = "volumes are new and empty for each run";

const NoDns = unapplied("services reach only each other, and their names need no server");
const NoTerminal = unapplied("a service gets no terminal and no input");

const Cpus = z.coerce.number().min(0);

const Volume = expanded(
  (short) => {
    const [source = "", target, mode = ""] = short.split(":");
    if (target === undefined) return { target: source };
    return {
      type: /^[./~]/.test(source) ? "bind" : "volume",
      source,
      target,
      read_only: mode.split(",").includes("ro"),
      volume: { nocopy: mode.split(",").includes("nocopy") },
    };
  },
  fields({
    type: z.enum(["volume", "bind", "tmpfs"]).default("volume"),
    source: z.string().optional(),
    target: z.string().startsWith("/", "expected an absolute path"),
    read_only: Flag.default(false),
    tmpfs: fields({ size: Bytes.optional(), mode: Mode.optional() }).optional(),
    volume: fields({ nocopy: Flag.optional(), labels: Ignored }).optional(),
    bind: Ignored,
    consistency: Ignored,
  }),
);

/** The container's TCP ports, each with the one that Compose would publish it at, or 0. A run publishes nothing. */
export const Ports = expanded(
  (target) => ({ target }),
  z.looseObject({ target: Text, published: Text.nullish(), protocol: z.string().optional() }),
).transform(({ target, published, protocol }, context) => {
  const suffix = protocol && !target.includes("/") ? `/${protocol}` : "";
  const declaration = `${published ? `${published}:` : ""}${target}${suffix}`;
  const ports = tcpPortsOf(declaration);
  if (ports !== undefined) return ports;
  const message = `expected a port or a range, such as 8000-8002, but got "${declaration}"`;
  context.addIssue({ code: "custom", message });
  return z.NEVER;
});

/** A service's use of a secret or a config. */
const Grant = expanded(
  (source) => ({ source }),
  fields({
    source: z.string(),
    target: z.string().optional(),
    mode: Mode.default(0o444),
    uid: Count.optional(),
    gid: Count.optional(),
  }),
);

const Deploy = fields({
  replicas: Count.min(0).optional(),
  resources: fields({
    limits: fields({ memory: Bytes.optional(), cpus: Cpus.optional(), pids: Count.optional() }).optional(),
    reservations: fields({ memory: Bytes.optional(), cpus: Ignored }).optional(),
  }).optional(),
  restart_policy: fields({
    condition: Text.default("any"),
    delay: Ignored,
    max_attempts: Ignored,
    window: Ignored,
  }).optional(),
  // Only Swarm reads these.
  mode: Ignored,
  placement: Ignored,
  endpoint_mode: Ignored,
  update_config: Ignored,
  rollback_config: Ignored,
  labels: Ignored,
});

/** As the daemon takes them: NAME:ADDRESS. */
const ExtraHosts = z
  .preprocess(
    hostsOf,
    z.record(z.string(), z.array(z.string()), "expected a table or a list of NAME=ADDRESS"),
  )
  .transform((table) => Object.entries(table).flatMap(([name, all]) => all.map((each) => `${name}:${each}`)));

export const ServiceFields = fields({
  image: z.string().min(1).optional(),
  build: expanded(
    (context) => ({ context }),
    fields({
      context: z.string().default("."),
      dockerfile: z.string().default("Dockerfile"),
      args: Pairs.default({}),
      target: z.string().optional(),
      cache_from: Ignored,
      cache_to: Ignored,
      no_cache: Ignored,
      pull: Ignored,
      platforms: Ignored,
      tags: Ignored,
      labels: Ignored,
    }),
  ).optional(),
  platform: z.string().optional(),
  command: Words,
  entrypoint: Words,
  environment: Pairs.default({}),
  env_file: some(
    expanded(
      (path) => ({ path }),
      fields({ path: z.string(), required: Flag.default(true), format: z.literal("raw").optional() }),
    ),
  ),
  secrets: some(Grant),
  configs: some(Grant),
  user: Text.optional(),
  group_add: z.array(Text).optional(),
  working_dir: z.string().optional(),
  hostname: z.string().optional(),
  container_name: z.string().optional(),
  networks: named(
    fields({
      aliases: some(z.string()),
      ipv4_address: refused(OWN_NETWORK),
      ipv6_address: refused(OWN_NETWORK),
      priority: Ignored,
      gw_priority: Ignored,
    }),
  ),
  network_mode: refused(OWN_NETWORK, "bridge", "default"),
  links: some(
    z.string().transform((link) => {
      const [service = "", alias = service] = link.split(":");
      return { service, alias };
    }),
  ),
  extra_hosts: ExtraHosts.default([]),
  sysctls: Pairs.default({}),
  ports: some(Ports),
  expose: some(Ports),
  volumes: some(Volume),
  tmpfs: some(z.string()),
  depends_on: named(
    fields({
      condition: z
        .enum(["service_started", "service_healthy", "service_completed_successfully"])
        .default("service_started"),
      required: Flag.default(true),
      // This only affects `docker compose restart`.
      restart: Ignored,
    }),
  ),
  healthcheck: fields({
    test: z.union([z.string().transform((line) => ["CMD-SHELL", line]), z.array(Text)]).optional(),
    disable: Flag.default(false),
    interval: Ignored,
    timeout: Ignored,
    retries: Ignored,
    start_period: Ignored,
    start_interval: Ignored,
  }).optional(),
  restart: Text.default("no"),
  deploy: Deploy.optional(),
  scale: Count.min(0).optional(),
  profiles: some(z.string()),
  init: Flag.optional(),
  stop_signal: z.string().optional(),
  stop_grace_period: Seconds.optional(),
  cap_add: z.array(z.string()).optional(),
  cap_drop: z.array(z.string()).optional(),
  security_opt: z.array(z.string()).optional(),
  privileged: refused(OWN_MACHINE, false, "false"),
  devices: refused(OWN_MACHINE),
  ulimits: z
    .record(
      z.string(),
      expanded((both) => ({ soft: both, hard: both }), fields({ soft: Count, hard: Count })),
    )
    .default({}),
  shm_size: Bytes.optional(),
  mem_limit: Bytes.optional(),
  mem_reservation: Bytes.optional(),
  memswap_limit: Bytes.optional(),
  cpus: Cpus.optional(),
  cpu_shares: Count.optional(),
  cpuset: Text.optional(),
  pids_limit: Count.optional(),
  oom_score_adj: Count.optional(),
  read_only: Flag.optional(),
  dns: NoDns,
  dns_opt: NoDns,
  dns_search: NoDns,
  pull_policy: Ignored,
  labels: Ignored,
  label_file: Ignored,
  annotations: Ignored,
  logging: Ignored,
  attach: Ignored,
  develop: Ignored,
  tty: NoTerminal,
  stdin_open: NoTerminal,
});
export type ComposeService = z.output<typeof ServiceFields>;

/** What a secret or a config holds. */
const Content = fields({
  file: z.string().optional(),
  /** The name of a variable. */
  environment: z.string().optional(),
  content: z.string().optional(),
  external: Ignored,
  name: Ignored,
  labels: Ignored,
});
export type Content = z.output<typeof Content>;

export const FileFields = fields({
  version: Ignored,
  name: Ignored,
  include: refused("docker compose config joins such files into one"),
  services: z.record(z.string().regex(/^\w[\w.-]*$/), ServiceFields),
  secrets: named(Content),
  configs: named(Content),
  volumes: named(
    fields({
      name: Ignored,
      labels: Ignored,
      driver: refused(NEW_VOLUMES, "local"),
      driver_opts: refused(NEW_VOLUMES),
      external: refused(NEW_VOLUMES, false, "false"),
    }),
  ),
  // All services share one network, which leads nowhere else.
  networks: named(Ignored),
});

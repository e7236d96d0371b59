/** The services of a compose file, as nodes and helpers. */
import { resolve } from "node:path";
import { UsageError } from "../../../core/plan.ts";
import type { Compose } from "../definition.ts";
import type { Condition, Layout, Service } from "../service.ts";
import type { ComposeService } from "./fields.ts";
import { type ComposeFile, isActive, readCompose } from "./file.ts";
import { mountsOf } from "./mounts.ts";
import { filled, settingsOf, sysctlsOf } from "./settings.ts";

interface Source {
  /** Absolute. */
  readonly file: string;
  readonly nodes?: readonly string[] | undefined;
  readonly env?: Compose["env"];
}

/** Throws UsageError. */
export function composeLayout({ file, nodes, env = {} }: Source): Layout {
  const given = Object.entries(env).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, String(value)]],
  );
  try {
    return arrange(readCompose(file, Object.fromEntries(given)), nodes);
  } catch (error) {
    // Also what the parser of YAML throws, and files that cannot be read.
    const [cause = ""] = (error as Error).message.split("\n");
    throw new UsageError(`${file}: ${cause.replace(/:$/, "")}`);
  }
}

function arrange(file: ComposeFile, chosen?: readonly string[]): Layout {
  const active = Object.entries(file.services)
    .filter(([, { profiles }]) => isActive(profiles, file.variables))
    .map(([name]) => name);
  const nodes = chosen ?? active;
  if (nodes.length === 0) throw new UsageError("it has no services");
  if (new Set(nodes).size < nodes.length) throw new UsageError("a service is named twice among the nodes");
  const used = usedServices(file, [...nodes, ...active]);
  const helpers = [...used.keys()].filter((name) => !nodes.includes(name));
  let count = 0;
  const names = new Map(
    [...nodes, ...helpers].map((name) => {
      const replicas = replicasOf(name, used.get(name) as ComposeService);
      return [name, nodes.includes(name) ? replicas.map(() => `n${++count}`) : replicas];
    }),
  );
  const convert = (name: string): readonly Service[] => servicesOf(name, { file, used, names });
  const ports = [...used.values()].flatMap(({ ports, expose }) => [...ports, ...expose].flat());
  const layout = {
    nodes: nodes.flatMap(convert),
    helpers: helpers.flatMap(convert),
    ports: [...new Set(ports)],
  };
  requireOwnNames([...layout.nodes, ...layout.helpers]);
  return layout;
}

/** `wanted`, and what they depend on. */
function usedServices(file: ComposeFile, wanted: readonly string[]): ReadonlyMap<string, ComposeService> {
  const all = new Map(Object.entries(file.services));
  const used = new Map<string, ComposeService>();
  const use = (name: string, path: readonly string[]): void => {
    const service = all.get(name);
    if (service === undefined)
      throw new UsageError(
        file.unusable.get(name) ?? `there is no service ${name}; it has ${[...all.keys()].join(", ")}`,
      );
    if (path.includes(name)) throw new UsageError(`depends_on has a cycle: ${[...path, name].join(" → ")}`);
    if (used.has(name)) return;
    for (const [other, { required }] of dependenciesOf(service))
      if (required || wanted.includes(other)) use(other, [...path, name]);
    used.set(name, service);
  };
  for (const name of wanted) use(name, []);
  return used;
}

interface Dependency {
  readonly condition: Condition;
  readonly required: boolean;
}

/** A link is a dependency too. */
function dependenciesOf({ links, depends_on: declared }: ComposeService): ReadonlyMap<string, Dependency> {
  const started: Dependency = { condition: "service_started", required: true };
  return new Map([...links.map(({ service }) => [service, started] as const), ...Object.entries(declared)]);
}

/** The names of a service's containers: its own, or for several api-1, api-2, … */
function replicasOf(name: string, { deploy, scale }: ComposeService): readonly string[] {
  const length = deploy?.replicas ?? scale ?? 1;
  return Array.from({ length }, (_, i) => (length === 1 ? name : `${name}-${i + 1}`));
}

function requireOwnNames(services: readonly Service[]): void {
  for (const service of services)
    if (
      services.some(
        (other) => other !== service && [other.name, other.hostname, ...other.aliases].includes(service.name),
      )
    )
      throw new UsageError(
        `two services would be called ${service.name}: nodes are n1, n2, … in the order of \`nodes\``,
      );
}

interface Surroundings {
  readonly file: ComposeFile;
  readonly used: ReadonlyMap<string, ComposeService>;
  /** By service, what its replicas are called in the run. */
  readonly names: ReadonlyMap<string, readonly string[]>;
}

/** One for each replica. */
function servicesOf(name: string, { file, used, names }: Surroundings): readonly Service[] {
  const service = used.get(name) as ComposeService;
  const { image, build, platform, healthcheck, container_name: container = name } = service;
  if (image === undefined && build === undefined)
    throw new UsageError(`services.${name} needs an image or a build`);
  const links = [...used.values()].flatMap((other) => other.links).filter((link) => link.service === name);
  const aliases = [
    ...Object.values(service.networks).flatMap((network) => network.aliases),
    ...links.map(({ alias }) => requireOneMeaning(alias, name, used)),
  ];
  const dependencies = [...dependenciesOf(service)].flatMap(([other, { condition }]) =>
    (names.get(other) ?? []).map((replica) => [replica, condition]),
  );
  const restart = service.deploy?.restart_policy?.condition ?? service.restart;
  const common = {
    image: {
      name: image,
      platform,
      build: build && {
        context: resolve(file.directory, build.context),
        dockerfile: build.dockerfile,
        args: filled(build.args, file.variables),
        target: build.target,
      },
    },
    ...mountsOf(name, service, file),
    settings: settingsOf(service, file),
    sysctls: sysctlsOf(service, true),
    // The daemon's machine cannot be reached from the run's network.
    extraHosts: service.extra_hosts.filter((host) => !host.endsWith(":host-gateway")),
    dependsOn: Object.fromEntries(dependencies),
    healthcheck: healthcheck?.disable ? ["NONE"] : healthcheck?.test,
    restarts: !["no", "false", "none"].includes(restart),
  };
  return replicasOf(name, service).map((replica, i) => ({
    ...common,
    name: names.get(name)?.[i] as string,
    hostname: service.hostname ?? replica,
    aliases: [...new Set([name, replica, container, ...aliases])],
  }));
}

/** In Compose, only the service with the link knows its alias. Here all do. */
function requireOneMeaning(alias: string, name: string, used: Surroundings["used"]): string {
  const others = [...used].flatMap(([service, { links }]) => [{ service, alias: service }, ...links]);
  const other = others.find((link) => link.alias === alias && link.service !== name);
  if (other === undefined) return alias;
  throw new UsageError(
    `links: ${alias} stands for both ${name} and ${other.service}, but all services share their names; choose another alias`,
  );
}

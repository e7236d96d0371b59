/** The services of a compose file, as nodes and helpers. */
import { resolve } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import type { Compose } from "../definition.ts";
import type { Condition, Layout, Service } from "../service.ts";
import type { ComposeService } from "./fields.ts";
import { type ComposeFile, overrideOf, readCompose } from "./file.ts";
import { mountsOf } from "./mounts.ts";
import { filled, settingsOf, sysctlsOf } from "./settings.ts";
import { unappliedKeys } from "./unapplied.ts";

interface Source {
  /** Absolute. */
  readonly file: string;
  readonly override?: string | undefined;
  readonly nodes?: readonly string[] | undefined;
  readonly helpers?: readonly string[] | undefined;
  readonly env?: Compose["env"];
}

/** A service of a compose file, as a service of a system. */
export interface ComposedService {
  readonly replicas: number;
  readonly ports: readonly number[];
  readonly dependsOn: readonly string[];
  /** Compose would start it again. */
  readonly restarts: boolean;
  /** The file gives the number of its replicas. */
  readonly isScaled: boolean;
}

/** `named` gives, by service, the names of its nodes; without it they are n1, n2, … Throws UsageError. */
export function composeLayout(source: Source, named?: Names): Layout {
  const layout = reading(source, (file) => arrange(file, source, named));
  const unmerged = source.override === undefined && overrideOf(source.file);
  return { ...layout, ...(unmerged && { unmerged }) };
}

/** The services that keep running, by name: a job that others wait for is none. Throws UsageError. */
export function composedServices(source: Source): ReadonlyMap<string, ComposedService> {
  return reading(source, (file) => {
    const used = usedServices(file, file.active);
    const jobs = [...used.values()]
      .flatMap((service) => [...dependenciesOf(service)])
      .flatMap(([name, { condition }]) => (condition === "service_completed_successfully" ? name : []));
    const needs = (service: ComposeService | undefined): string[] =>
      [...(service ? dependenciesOf(service).keys() : [])].flatMap((name) =>
        jobs.includes(name) ? needs(used.get(name)) : name,
      );
    const lasting = new Map(
      Object.entries(file.services).filter(
        ([name, service]) => used.has(name) && !jobs.includes(name) && replicasOf(name, service).length > 0,
      ),
    );
    return new Map(
      [...lasting].map(([name, service]) => [
        name,
        {
          replicas: replicasOf(name, service).length,
          ports: portsOf(service),
          dependsOn: [...new Set(needs(service))].filter((other) => lasting.has(other)),
          restarts: restarts(service),
          isScaled: service.deploy?.replicas !== undefined,
        },
      ]),
    );
  });
}

type Names = ReadonlyMap<string, readonly string[]>;

function reading<Result>(
  { file, override, nodes, helpers, env = {} }: Source,
  use: (file: ComposeFile) => Result,
): Result {
  const given = Object.entries(env).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, String(value)]],
  );
  try {
    return use(
      readCompose(file, Object.fromEntries(given), override, nodes && helpers && [...nodes, ...helpers]),
    );
  } catch (error) {
    // Also what the parser of YAML throws, and files that cannot be read.
    const [cause = ""] = (error as Error).message.split("\n");
    throw new UsageError(`${file}: ${cause.replace(/:$/, "")}`);
  }
}

function portsOf({ ports, expose }: ComposeService): number[] {
  return [...new Set([...ports, ...expose].flat().map(({ port }) => port))];
}

function restarts({ deploy, restart }: ComposeService): boolean {
  return !["no", "false", "none"].includes(deploy?.restart_policy?.condition ?? restart);
}

function arrange(file: ComposeFile, source: Source, named: Names | undefined): Layout {
  const { active } = file;
  const nodes = named
    ? [...named.keys()]
    : (source.nodes ?? active.filter((name) => !source.helpers?.includes(name)));
  if (nodes.length === 0) throw new UsageError("it has no services");
  if (new Set(nodes).size < nodes.length) throw new UsageError("a service is named twice among the nodes");
  const used = usedServices(file, [...nodes, ...(source.helpers ?? active)]);
  const helpers = [...used.keys()].filter((name) => !nodes.includes(name));
  let count = 0;
  const names = new Map(
    [...nodes, ...helpers].map((name) => {
      const replicas = replicasOf(name, used.get(name) as ComposeService);
      return [
        name,
        named?.get(name) ?? (nodes.includes(name) ? replicas.map(() => `n${++count}`) : replicas),
      ];
    }),
  );
  const made = new Map([...names.keys()].map((name) => [name, servicesOf(name, { file, used, names })]));
  const convert = (name: string): readonly Service[] => made.get(name) ?? [];
  const declarations = [...used].flatMap(([name, declared]) => {
    const [service] = convert(name);
    return service ? { name, declared, service, isUnsupervised: !named && nodes.includes(name) } : [];
  });
  const ports = [...used.values()].flatMap(portsOf);
  const layout = {
    nodes: nodes.flatMap(convert),
    helpers: helpers.flatMap(convert),
    ports: [...new Set(ports)],
    unapplied: unappliedKeys(declarations),
    ...(source.helpers && { unstarted: active.filter((name) => !used.has(name)) }),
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
function replicasOf(
  name: string,
  { deploy, scale }: ComposeService,
  length = deploy?.replicas ?? scale ?? 1,
): readonly string[] {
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
  /** For each service, what its replicas are called in the run. */
  readonly names: Names;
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
  const mounts = mountsOf(name, service, file);
  // The daemon copies files only into the volumes of a read-only container.
  const hasOwnFiles =
    (mounts.files?.length ?? 0) > 0 ||
    Object.keys(mounts.copy).some((path) => !mounts.volumes.some((volume) => volume.path === path));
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
    ...mounts,
    settings: settingsOf(hasOwnFiles ? { ...service, read_only: undefined } : service, file),
    unset: Object.entries(service.environment)
      .flatMap(([key, value]) => ((value ?? file.variables[key]) === undefined ? key : []))
      .sort(),
    sysctls: sysctlsOf(service, true),
    // The daemon's machine cannot be reached from the run's network.
    extraHosts: service.extra_hosts.filter((host) => !host.endsWith(":host-gateway")),
    dependsOn: Object.fromEntries(dependencies),
    healthcheck: healthcheck?.disable ? ["NONE"] : healthcheck?.test,
    restarts: restarts(service),
    ports: portsOf(service),
    published: Object.fromEntries(
      service.ports.flat().flatMap(({ port, published }) => (published ? [[published, port]] : [])),
    ),
  };
  const own = names.get(name) ?? [];
  return replicasOf(name, service, own.length).map((replica, i) => ({
    ...common,
    name: own[i] as string,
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

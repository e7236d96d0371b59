/** The services of a compose file, as nodes and helpers. */
import fs from "node:fs";
import os from "node:os";
import { dirname, resolve } from "node:path";
import { UsageError } from "../../../core/plan.ts";
import type { Compose } from "../definition.ts";
import type { Layout, Service } from "../service.ts";
import { type ComposeFile, type ComposeService, readCompose, readEnvFile } from "./file.ts";
import type { Variables } from "./variables.ts";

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
    return arrange(readCompose(file, Object.fromEntries(given)), dirname(file), nodes);
  } catch (error) {
    // Also what the parsers of YAML and of commands throw, and files that cannot be read.
    const [cause = ""] = (error as Error).message.split("\n");
    throw new UsageError(`${file}: ${cause.replace(/:$/, "")}`);
  }
}

function arrange(
  { services, variables }: ComposeFile,
  directory: string,
  chosen?: readonly string[],
): Layout {
  const all = new Map(Object.entries(services));
  const active = [...all].filter(([, { profiles }]) => profiles.length === 0).map(([name]) => name);
  const nodes = chosen ?? active;
  if (nodes.length === 0) throw new UsageError("it has no services");
  if (new Set(nodes).size < nodes.length) throw new UsageError("a service is named twice among the nodes");
  const used = new Map<string, ComposeService>();
  const use = (name: string, path: readonly string[]): void => {
    const service = all.get(name);
    if (service === undefined)
      throw new UsageError(`there is no service ${name}; it has ${[...all.keys()].join(", ")}`);
    if (path.includes(name)) throw new UsageError(`depends_on has a cycle: ${[...path, name].join(" → ")}`);
    if (used.has(name)) return;
    for (const other of Object.keys(service.depends_on)) use(other, [...path, name]);
    used.set(name, service);
  };
  for (const name of [...nodes, ...active]) use(name, []);
  const nameOf = (name: string): string => (nodes.includes(name) ? `n${nodes.indexOf(name) + 1}` : name);
  const convert = (name: string): Service =>
    serviceOf(name, used.get(name) as ComposeService, { directory, variables, nameOf });
  const helpers = [...used.keys()].filter((name) => !nodes.includes(name));
  const ports = [...used.values()].flatMap(({ ports, expose }) => [...ports, ...expose]);
  const tcp = ports
    .filter(({ target }) => /^\d+(\/tcp)?$/.test(target))
    .map(({ target }) => Number.parseInt(target, 10));
  const layout = { nodes: nodes.map(convert), helpers: helpers.map(convert), ports: [...new Set(tcp)] };
  requireOwnNames([...layout.nodes, ...layout.helpers]);
  return layout;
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
  readonly directory: string;
  readonly variables: Variables;
  nameOf(service: string): string;
}

function serviceOf(name: string, service: ComposeService, around: Surroundings): Service {
  const { image, build, platform, healthcheck, container_name: container = name } = service;
  if (image === undefined && build === undefined)
    throw new UsageError(`services.${name} needs an image or a build`);
  const aliases = Object.values(service.networks).flatMap((network) => network.aliases);
  const dependencies = Object.entries(service.depends_on).map(([other, { condition }]) => [
    around.nameOf(other),
    condition,
  ]);
  return {
    name: around.nameOf(name),
    hostname: service.hostname ?? name,
    aliases: [name, container, ...aliases],
    image: {
      name: image,
      platform,
      build: build && {
        ...build,
        context: resolve(around.directory, build.context),
        args: filled(build.args, around.variables),
      },
    },
    ...mountsOf(name, service, around.directory),
    settings: settingsOf(service, around),
    dependsOn: Object.fromEntries(dependencies),
    healthcheck: healthcheck?.disable ? ["NONE"] : healthcheck?.test,
    restarts: !["no", "false"].includes(service.restart),
  };
}

function filled(pairs: ComposeService["environment"], variables: Variables): { [name: string]: string } {
  const all = Object.entries(pairs).map(([name, value]) => [name, value ?? variables[name]]);
  return Object.fromEntries(all.filter(([, value]) => value !== undefined));
}

/** Files of this machine are copied, never mounted: the daemon may be elsewhere, and a run must not change them. */
function mountsOf(
  name: string,
  service: ComposeService,
  directory: string,
): Pick<Service, "copy" | "volumes"> {
  const copy: { [path: string]: string } = {};
  const volumes: Service["volumes"][number][] = [];
  const copied: Service["volumes"][number][] = [];
  for (const { type, source, target: path, read_only: readOnly } of service.volumes) {
    if (type === "volume" || source === undefined) {
      volumes.push({ path, name: source });
      continue;
    }
    const file = resolve(directory, source.replace(/^~(?=\/|$)/, os.homedir()));
    const stats = fs.statSync(file, { throwIfNoEntry: false });
    if (stats === undefined ? readOnly : !stats.isFile() && !stats.isDirectory())
      throw new UsageError(`services.${name}.volumes: ${file} is not a file or directory`);
    if (stats === undefined) volumes.push({ path, name: file });
    else copy[path] = file;
    if (stats?.isDirectory() && !readOnly) copied.push({ path, name: file });
  }
  return { copy, volumes: [...volumes, ...copied] };
}

function settingsOf(service: ComposeService, { directory, variables }: Surroundings): Service["settings"] {
  const files = service.env_file.map((file) => readEnvFile(resolve(directory, file)));
  const environment: Variables = Object.assign({}, ...files, filled(service.environment, variables));
  const tmpfs = service.tmpfs.map((mount) => mount.split(":")).map(([path, options = ""]) => [path, options]);
  return {
    Entrypoint: service.entrypoint ?? undefined,
    Cmd: service.command ?? undefined,
    Env: Object.entries(environment).map(([name, value]) => `${name}=${value}`),
    User: service.user,
    WorkingDir: service.working_dir,
    StopSignal: service.stop_signal,
    StopTimeout: service.stop_grace_period,
    HostConfig: {
      Init: service.init,
      CapAdd: service.cap_add,
      CapDrop: service.cap_drop,
      Tmpfs: Object.fromEntries(tmpfs),
      Ulimits: Object.entries(service.ulimits).map(([Name, { soft, hard }]) => ({
        Name,
        Soft: soft,
        Hard: hard,
      })),
      ShmSize: service.shm_size,
      Memory: service.mem_limit,
    },
  };
}

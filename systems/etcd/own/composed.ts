/** Reads the settings of an etcd member from a service of a compose file, without running anything. */
import { join, posix } from "node:path";
import { parse } from "yaml";
import { imageOf } from "../../../cluster/docker/compose/container.ts";
import type { ImageModel } from "../../../cluster/docker/dockerfile/image.ts";
import { originOf } from "../../../cluster/docker/dockerfile/image.ts";
import type { Layout, Service } from "../../../cluster/docker/service.ts";
import { textOf } from "../../../cluster/files.ts";
import { contentsOf, find } from "../../../cluster/services/image/tree.ts";
import { isInside } from "../../../cluster/services/start/project.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import type { Settings } from "../exclusive.ts";

export interface ComposedMember {
  readonly service: Service;
  /** The name of its image, or of the image that its Dockerfile builds on. */
  readonly image: string;
  /** An image from elsewhere may add settings that are not here. */
  readonly settings: Settings;
  /** Where a path of the container is on this machine, if it is mounted or copied from here. */
  localPath(path: string): string | undefined;
}

export interface MemberUrl {
  readonly isTls: boolean;
  readonly host: string;
  readonly port: number;
}

/** Such as `quay.io/coreos/etcd:v3.5.17` and `my-etcd`, but not `etcd-browser`. */
const ETCD_IMAGE = /(^|[/_-])etcd(-?v?[\d.]+|-(amd64|arm64|server|node|local))?(:[^/]*|@.*)?$/;
/** The program `etcd` at the start of a command, or with a flag that only a member takes. */
const STARTS_ETCD = /(^|[;&]|\bexec| -\w*c| --)\s*"?(\S*\/)?etcd"?(\s|$)|\s--?listen-(client|peer)-urls\b/m;
/** The program `etcd` as the argument of another, such as an entry point or `gosu`. */
const WRAPS_ETCD = /[\s/]etcd(\s+-|$)/m;
const IS_PROXY = /\b(grpc-proxy|gateway)\s+start\b/;
const OF_MEMBERS = ["listen-client-urls", "advertise-client-urls", "initial-cluster"];
const FLAG = /(?<=^|\s)--?([a-z][a-z\d-]+)(?:(?:=|[ \t]+(?![ \t-]))((?:\$\([^)]*\)|[^\s;])*))?/g;

/** Undefined if the service is no member of etcd, such as a proxy or a container for `etcdctl`. */
export function memberOf(service: Service, layout: Layout): ComposedMember | undefined {
  const model = unlessThrown(() => imageOf(service, layout));
  const { Entrypoint, Cmd, Env = [], WorkingDir = model?.workdir ?? "/" } = service.settings;
  const read = (path: string): string | undefined => textIn(service, model, posix.resolve(WorkingDir, path));
  const env: Settings = {
    HOSTNAME: service.hostname,
    ...model?.env,
    ...Object.fromEntries(Env.map((line) => line.split(/=(.*)/s, 2))),
  };
  const words = [
    Entrypoint ?? model?.entrypoint ?? [],
    Cmd ?? (Entrypoint ? [] : (model?.command ?? [])),
  ].flat();
  const scripts = words.flatMap((word) => (/\.sh$|entrypoint$/.test(word) && read(word)) || []);
  const command = plainCommand([...scripts, words.join(" ")].join("\n"), env);
  const given: Settings = { ...variablesIn(env), ...flagsIn(command) };
  const image = model?.base ?? service.image.name ?? "";
  const isConfigured = OF_MEMBERS.some((flag) => given[flag] !== undefined);
  const isOfEtcd = ETCD_IMAGE.test(image) || OF_MEMBERS.some((flag) => variablesIn(env)[flag] !== undefined);
  const isLeftToImage =
    /^(-|$)/.test(command) || (isConfigured && scripts.length === 0 && /\.sh$/.test(command));
  if (IS_PROXY.test(command) || given.proxy === "on") return undefined;
  const mayStartEtcd = isLeftToImage || (isConfigured && WRAPS_ETCD.test(command));
  if (!STARTS_ETCD.test(command) && !(isOfEtcd && mayStartEtcd)) return undefined;
  // With a configuration file, etcd ignores its flags and variables.
  const file = given["config-file"];
  const settings = file ? { ...configurationIn(read(file) ?? ""), "config-file": file } : given;
  const localPath = (path: string): string | undefined => {
    const whole = posix.resolve(WorkingDir, path);
    return mountedAt(service, whole) ?? (model && originOf(model, whole));
  };
  return { service, image, settings, localPath };
}

/** The URLs in a setting such as `initial-cluster`. A host keeps any variable that only the container can fill in. */
export function urlsIn(setting = ""): MemberUrl[] {
  return Array.from(setting.matchAll(/http(s?):\/\/([^,/]*):(\d+)/g), ([, secure, host = "", port]) => ({
    isTls: secure !== "",
    host,
    port: Number(port),
  }));
}

export function isLoopback({ host }: MemberUrl): boolean {
  return /^(localhost$|127\.|\[::1\]$)/.test(host);
}

/** Whether a host name stands for this service. */
export function isNamed({ hostname, aliases }: Service, host: string): boolean {
  return [hostname, ...aliases].some((name) => name.toLowerCase() === host.toLowerCase());
}

/** A shell's text without comments, quotes and continued lines, and with the values of the variables that are known. */
function plainCommand(text: string, env: Settings): string {
  return text
    .replace(/^\s*#.*$|\\\r?\n|["']/gm, "")
    .replace(
      /\$(?:(\w+)|\{(\w+)(?::?-([^}]*))?\})/g,
      (whole, bare, braced, usual) => env[bare ?? braced] ?? usual ?? whole,
    )
    .trim();
}

function variablesIn(env: Settings): Settings {
  const own = Object.entries(env).filter(([name, value]) => name.startsWith("ETCD_") && value !== "");
  return Object.fromEntries(
    own.map(([name, value]) => [name.slice(5).toLowerCase().replaceAll("_", "-"), value]),
  );
}

function flagsIn(command: string): Settings {
  return Object.fromEntries(Array.from(command.matchAll(FLAG), ([, name, value = "true"]) => [name, value]));
}

function configurationIn(text: string): Settings {
  const all = Object(unlessThrown(() => parse(text, { logLevel: "error" })));
  const entries = Object.entries({ ...all, ...all["client-transport-security"] });
  return Object.fromEntries(
    entries.flatMap(([name, value]) => (typeof value === "object" ? [] : [[name, String(value)]])),
  );
}

function mountedAt({ copy }: Service, path: string): string | undefined {
  const mount = Object.keys(copy)
    .sort()
    .findLast((each) => isInside(each, path));
  return mount && join(copy[mount] as string, posix.relative(mount, path));
}

function textIn(service: Service, image: ImageModel | undefined, path: string): string | undefined {
  const granted = service.files?.find((file) => file.path === path)?.content;
  if (granted !== undefined) return String(granted);
  const mounted = mountedAt(service, path);
  if (mounted !== undefined) return textOf(mounted);
  const entry = image && find(image.files, path).entry;
  return entry?.kind === "file" ? String(contentsOf(entry)) : undefined;
}

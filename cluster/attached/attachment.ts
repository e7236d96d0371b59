/** Builds the description of an attached cluster from all its declarations. */
import { resolve } from "node:path";
import { env } from "node:process";
import type { NodeId } from "../../core/history/op.ts";
import { UsageError } from "../../core/usage-error.ts";
import { readCertificates } from "./certificates.ts";
import { type CommandsByName, checkCommands, HEALS, lineOf, type NodeVariables } from "./commands.ts";
import type { AttachedSystem, Attachment, KubernetesAttachment, Secret } from "./definition.ts";
import { findStatefulSet, type StatefulSet } from "./kubernetes/stateful-set.ts";
import { secretsOf } from "./secrets.ts";
import { authorityOf, parseTarget, type Target } from "./targets.ts";

/** Plain data. It holds secrets, so it is never stored. */
export interface Attached {
  readonly targets: readonly Target[];
  readonly commands: CommandsByName;
  readonly secrets: readonly string[];
  readonly prefix: string;
  readonly patienceMs: number;
  /** Set if the targets are the pods of a StatefulSet. Their hosts are then only names. */
  readonly kubernetes: StatefulSet | undefined;
}

const PATIENCE_SECONDS = 120;
const HEADER = /^[\w!#$%&'*+.^`|~-]+:[\t -~]*$/;

/**
 * Later layers override earlier ones. A layer that names a cluster also drops the layers that name another, since
 * their login and commands were meant for another cluster.
 */
export function applying(layers: readonly Attachment[]): readonly Attachment[] {
  const namesCluster = ({ endpoints, kubernetes }: Attachment): boolean =>
    (endpoints ?? kubernetes) !== undefined;
  const last = layers.findLast(namesCluster);
  return layers.filter((layer) => !namesCluster(layer) || layer === last);
}

/** Reads the files and variables that the layers name. Throws UsageError. */
export function attach(
  system: AttachedSystem,
  given: readonly Attachment[],
  find: (setting: KubernetesAttachment) => StatefulSet = findStatefulSet,
): Attached {
  const layers = applying(given);
  const from = (field: keyof Attachment): Attachment =>
    layers.findLast((layer) => layer[field] !== undefined) ?? {};
  const setting = from("kubernetes").kubernetes;
  if (setting !== undefined) requireAlone(layers);
  const kubernetes = setting && find(setting);
  const endpoints = kubernetes ? endpointsOf(kubernetes, system) : (from("endpoints").endpoints ?? []);
  if (endpoints.length === 0)
    throw new UsageError(
      `system ${system.name} has no endpoints to attach to; add --attach FILE or --endpoints URL,URL,…, or the field attached to your config if the command has no such flag (see docs/guides/attached.md or docs/guides/kubernetes.md)`,
    );
  const pem = readCertificates((name) => {
    const { [name]: path, directory } = from(name);
    return path === undefined || directory === undefined ? path : resolve(directory, path);
  });
  const { password } = from("password");
  const headers = layers
    .flatMap((layer) => Object.entries(layer.headers ?? {}))
    .map(([name, value]) => [name.toLowerCase(), revealed(value, `header ${name}`)] as const);
  if (!headers.every((header) => HEADER.test(header.join(":"))))
    throw new UsageError("a header has a character that HTTP does not allow, such as a line break");
  const login = {
    user: from("user").user,
    password: password === undefined ? undefined : revealed(password, "password"),
    headers: Object.fromEntries(headers),
    tls: { ...pem, skipVerify: from("insecureSkipTlsVerify").insecureSkipTlsVerify === true },
  };
  const targets = endpoints.map((text, i) =>
    parseTarget(revealed(text, `endpoint ${i + 1}`), i + 1, login, system),
  );
  const places = targets.map((target) => authorityOf(target) + target.path);
  const twice = places.findIndex((place, i) => places.indexOf(place) !== i);
  if (twice >= 0) throw new UsageError(`endpoint ${twice + 1} is given twice; name each node once`);

  const entries = layers.flatMap(({ commands = {}, directory = "." }) =>
    Object.entries(commands).map(([name, text]) => [name, { text, directory: resolve(directory) }] as const),
  );
  const commands = Object.fromEntries(entries);
  checkCommands(commands);
  const { prefix = "faultline_" } = from("prefix");
  const { prefixes } = system.tenancy ?? {};
  if (prefixes?.pattern.test(prefix) === false)
    throw new UsageError(`prefix ${prefix} does not suit ${system.name}; ${prefixes.advice}`);
  return {
    targets,
    commands,
    secrets: secretsOf(targets, Object.values(commands).map(lineOf), env),
    prefix,
    patienceMs: 1_000 * (from("patience").patience ?? PATIENCE_SECONDS),
    kubernetes,
  };
}

/** The setting `kubernetes` has no use for endpoints, or for commands of the faults that it brings. */
function requireAlone(layers: readonly Attachment[]): void {
  const [other] = layers.flatMap(({ endpoints, commands = {} }) => [
    ...(endpoints === undefined ? [] : ["endpoints"]),
    ...[...HEALS].flat().flatMap((name) => (name in commands ? `the command ${name}` : [])),
  ]);
  if (other !== undefined)
    throw new UsageError(`kubernetes takes the place of ${other}; leave one of the two out`);
}

/** Nobody resolves the host of a pod, but its certificate is checked against that name. A service's endpoint has no other name. */
function endpointsOf(
  { pods, service, namespace, port }: StatefulSet,
  { services }: AttachedSystem,
): string[] {
  const domain = service === "" ? "" : `.${service}.${namespace}.svc.cluster.local`;
  return pods.map((pod) => `${services === undefined ? `${pod}=` : ""}${pod}${domain}:${port}`);
}

/** The variables of a command for a node. `index` counts the nodes of its service from 0. */
export function variablesOf(node: NodeId, { name, host, port }: Target, index: number): NodeVariables {
  return { node, name: name ?? node, host, port, id: index + 1, index };
}

function revealed(secret: Secret, what: string): string {
  const value = typeof secret === "string" ? secret : env[secret.env];
  if (value !== undefined && value !== "") return value;
  throw new UsageError(
    `${what} is empty${typeof secret === "string" ? "" : `; set the variable ${secret.env}`}`,
  );
}

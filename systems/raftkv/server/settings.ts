/**
 * The settings of a server: a table of settings under etcd's names. Each may be given as a flag, in the environment
 * (`FAULTLINE_DATA_DIR`, or `ETCD_DATA_DIR` for what etcd's own images set), or in a YAML file, the earlier of these
 * taking precedence over the later.
 */

import { parse as parseYaml } from "yaml";
import { UsageError } from "../../../core/usage-error.ts";

export interface Setting {
  readonly name: string;
  /** How the value is written; undefined for a switch. */
  readonly value: string | undefined;
  readonly summary: string;
  /** Undefined if it follows from others, or is off. */
  readonly default?: string;
}

export const settings: readonly Setting[] = [
  { name: "name", value: "<name>", summary: "the member's name", default: "default" },
  { name: "data-dir", value: "<directory>", summary: "data directory (default: NAME.faultline)" },
  {
    name: "listen-client-urls",
    value: "<urls>",
    summary: "URLs to listen on for clients",
    default: "http://127.0.0.1:2379",
  },
  {
    name: "advertise-client-urls",
    value: "<urls>",
    summary: "client URLs to advertise (default: listen-client-urls)",
  },
  {
    name: "listen-metrics-urls",
    value: "<urls>",
    summary: "further URLs to listen on, for /metrics and health checks only",
  },
  {
    name: "listen-peer-urls",
    value: "<urls>",
    summary: "URLs to listen on for peers",
    default: "http://127.0.0.1:2380",
  },
  {
    name: "initial-advertise-peer-urls",
    value: "<urls>",
    summary: "peer URLs to advertise (default: listen-peer-urls)",
  },
  {
    name: "initial-cluster",
    value: "<name=url,…>",
    summary:
      "all members of the new cluster, or of the one to join (default: this member alone, or those in its data directory)",
  },
  {
    name: "initial-cluster-state",
    value: "<state>",
    summary: "new, or existing for a member that joins",
    default: "new",
  },
  {
    name: "initial-cluster-token",
    value: "<token>",
    summary: "distinguishes clusters that are created at the same URLs",
    default: "faultline-cluster",
  },
  {
    name: "force-new-cluster",
    value: undefined,
    summary: "remove all other members, and continue alone with the existing data",
  },
  { name: "heartbeat-interval", value: "<ms>", summary: "milliseconds between heartbeats", default: "100" },
  {
    name: "election-timeout",
    value: "<ms>",
    summary: "milliseconds without a heartbeat until an election",
    default: "1000",
  },
  {
    name: "pre-vote",
    value: undefined,
    summary: "start an election only if a majority would vote for it",
    default: "true",
  },
  {
    name: "watch-progress-notify-interval",
    value: "<time>",
    summary: "time between progress notifications of an idle watch, 100ms at least",
    default: "10m",
  },
  {
    name: "experimental-watch-progress-notify-interval",
    value: "<time>",
    summary: "the same, under its name in etcd 3.4 and 3.5",
  },
  {
    name: "watch-sync-interval",
    value: "<time>",
    summary: "longest wait before a watch that is behind catches up; etcd's is fixed at 100ms",
    default: "0",
  },
  { name: "snapshot-count", value: "<entries>", summary: "entries between two snapshots", default: "10000" },
  {
    name: "snapshot-catchup-entries",
    value: "<entries>",
    summary: "entries kept behind a snapshot for slow followers",
    default: "5000",
  },
  {
    name: "auto-compaction-mode",
    value: "<mode>",
    summary: "periodic or revision",
    default: "periodic",
  },
  {
    name: "auto-compaction-retention",
    value: "<amount>",
    summary: "how much history to keep: a time (a bare number is hours), or revisions; 0 keeps all",
    default: "0",
  },
  {
    name: "auto-compaction-interval",
    value: "<time>",
    summary: "time between two compactions by revision, 100ms to 24h; etcd's is fixed",
    default: "5m",
  },
  {
    name: "quota-backend-bytes",
    value: "<bytes>",
    summary: "size of the store above which writes are refused; 0 for 2 GiB, or half of a smaller heap",
    default: "0",
  },
  { name: "max-txn-ops", value: "<count>", summary: "maximum operations in a transaction", default: "128" },
  {
    name: "max-request-bytes",
    value: "<bytes>",
    summary: "maximum size of a client request",
    default: "1572864",
  },
  { name: "cert-file", value: "<file>", summary: "server certificate for client connections, PEM" },
  { name: "key-file", value: "<file>", summary: "its key, PEM" },
  {
    name: "trusted-ca-file",
    value: "<file>",
    summary: "CA of client certificates, PEM; clients without one are refused",
  },
  {
    name: "client-cert-auth",
    value: undefined,
    summary: "use the common name of a client certificate as the user name",
  },
  { name: "peer-cert-file", value: "<file>", summary: "certificate for peer connections, PEM" },
  { name: "peer-key-file", value: "<file>", summary: "its key, PEM" },
  {
    name: "peer-trusted-ca-file",
    value: "<file>",
    summary: "CA of peer certificates, PEM; peers without one are refused",
  },
  {
    name: "peer-client-cert-auth",
    value: undefined,
    summary: "accepted for compatibility with etcd; --peer-trusted-ca-file implies it",
  },
  {
    name: "auth-token",
    value: "<kind>",
    summary: "simple, or jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256,ttl=5m with one key or both",
    default: "simple",
  },
  {
    name: "auth-token-ttl",
    value: "<seconds>",
    summary: "how long a simple token lasts unused; 0 for the default",
    default: "300",
  },
  {
    name: "strict-permissions",
    value: undefined,
    summary: "compacting needs root, and requests on leases need a user",
  },
  {
    name: "bcrypt-cost",
    value: "<cost>",
    summary: "cost of hashing a password, from 4 to 31",
    default: "10",
  },
  {
    name: "log-level",
    value: "<level>",
    summary: "debug, info, warn or error",
    default: "info",
  },
  { name: "logger", value: "<format>", summary: "zap for JSON lines, capnslog for text", default: "zap" },
  {
    name: "log-outputs",
    value: "<output,…>",
    summary: "where the log goes: stderr, stdout, or files to append to",
    default: "stderr",
  },
];

/** Texts by the setting's name. */
export type Given = ReadonlyMap<string, string>;

const byName = new Map(settings.map((setting) => [setting.name, setting]));

/** Environment variables that set `name`, the one that counts first. */
function variablesOf(name: string): readonly [string, string] {
  const upper = name.toUpperCase().replaceAll("-", "_");
  return [`FAULTLINE_${upper}`, `ETCD_${upper}`];
}

export function fromEnvironment(environment: { readonly [name: string]: string | undefined }): Given {
  const given = new Map<string, string>();
  for (const { name } of settings)
    for (const variable of variablesOf(name)) {
      const text = environment[variable];
      if (text !== undefined && !given.has(name)) given.set(name, text);
    }
  return given;
}

/** Sections of etcd's file, and what stands before the names in them. */
const SECTIONS: { readonly [section: string]: string } = {
  "client-transport-security": "",
  "peer-transport-security": "peer-",
};

/** Throws UsageError. */
export function fromFile(text: string, path: string): Given {
  const given = new Map<string, string>();
  let document: unknown;
  try {
    document = parseYaml(text);
  } catch (error) {
    throw new UsageError(`${path} is not YAML: ${(error as Error).message.split("\n")[0]}`);
  }
  const add = (fields: unknown, prefix: string): void => {
    if (typeof fields !== "object" || fields === null || Array.isArray(fields))
      throw new UsageError(`${path} has to be a mapping of settings`);
    for (const [field, value] of Object.entries(fields)) {
      const section = SECTIONS[field];
      if (section !== undefined && prefix === "") {
        add(value, section);
        continue;
      }
      const name = `${prefix}${field}`;
      if (!byName.has(name))
        throw new UsageError(`${path}: there is no setting ${JSON.stringify(field)}${suggestion(name)}`);
      const isList = Array.isArray(value) && name === "log-outputs";
      if (typeof value === "object" && !isList)
        throw new UsageError(`${path}: ${field} has to be a string, a number or a boolean`);
      given.set(name, String(value));
    }
  };
  if (document !== null) add(document, "");
  return given;
}

function suggestion(name: string): string {
  const near = settings.find((setting) => setting.name.replaceAll("-", "") === name.replaceAll(/[-_]/g, ""));
  return near === undefined ? "" : `; did you mean ${near.name}?`;
}

/** What holds of each setting: the first of `sources` that says something, or the default. */
export function merge(sources: readonly Given[]): Given {
  const merged = new Map<string, string>();
  for (const { name, default: fallback } of settings) {
    const text = sources.find((source) => source.has(name))?.get(name) ?? fallback;
    if (text !== undefined) merged.set(name, text);
  }
  return merged;
}

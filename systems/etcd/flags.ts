/** The flags that stand for etcd's options, which differ between its versions. */
import { UsageError } from "../../core/usage-error.ts";
import type { EtcdOptions, EtcdServiceOptions } from "./options.ts";

/** The first versions that have these options. */
const SINCE = { watchProgressMs: "3.4.11", catchUpEntries: "3.5.14", compactionSleepMs: "3.5.16" } as const;
/** etcd's default, and the fixed interval of the versions without that option. */
export const WATCH_PROGRESS_MS = 600_000;
const LEAST_WATCH_PROGRESS_MS = 100;
const UNSET: Partial<EtcdOptions> = { watchProgressMs: WATCH_PROGRESS_MS };
const STORES_CHECKPOINTS = "3.5.2";
/** From this version on, experimental flags have lost their prefix, and switches among them are feature gates. */
export const GRADUATED = "3.7.0";
/** Any bytes will do for the key of a test's tokens, if all nodes have the same: these they have, also in containers. */
export const webTokens = (ttl: string): string => `jwt,sign-method=HS256,priv-key=/proc/version,ttl=${ttl}`;

/** An unknown version has only what all have. */
export function hasOption(version: string | undefined, option: keyof typeof SINCE): boolean {
  return isAtLeast(version, SINCE[option]);
}

/** False for an unknown version. */
export function lacksOption(version: string | undefined, option: keyof typeof SINCE): boolean {
  return version !== undefined && !hasOption(version, option);
}

export function isAtLeast(version: string | undefined, first: string): boolean {
  return version !== undefined && version.localeCompare(first, "en", { numeric: true }) >= 0;
}

/** Throws UsageError if the version lacks one that is set. */
export function requireOptions(options: EtcdOptions, version: string): void {
  const field = options.image === undefined ? "binary=PATH" : "image=NAME";
  for (const option of Object.keys(SINCE) as (keyof typeof SINCE)[])
    if (options[option] !== UNSET[option] && !hasOption(version, option))
      throw new UsageError(
        `etcd.${option} needs etcd ${SINCE[option]} or later, and ${options.image ?? options.binary} is ${version}; leave it out, or name another by --set etcd.${field}`,
      );
}

/** Throws UsageError if etcd would use another interval. */
export function checkProgressInterval({ watchProgressMs }: EtcdOptions): void {
  if (watchProgressMs < LEAST_WATCH_PROGRESS_MS)
    throw new UsageError(
      `etcd.watchProgressMs: etcd would raise ${watchProgressMs} to ${LEAST_WATCH_PROGRESS_MS}; set ${LEAST_WATCH_PROGRESS_MS} or more`,
    );
}

export function flagsOf(options: EtcdServiceOptions, version: string | undefined): string[] {
  const ms = (value: number | undefined): string | undefined =>
    value === undefined ? undefined : `${value}ms`;
  const { leaseCheckpoints, corruptCheckMs } = options;
  const graduated = isAtLeast(version, GRADUATED);
  const experimental = graduated ? "" : "experimental-";
  const stable = settings("--", {
    "heartbeat-interval": options.heartbeatMs,
    "election-timeout": options.electionMs,
    "snapshot-count": options.snapshotCount,
    "pre-vote": options.preVote,
    "quota-backend-bytes": options.quotaBytes,
    "backend-batch-interval": ms(options.batchIntervalMs),
    "backend-batch-limit": options.batchLimit,
    ...tokenSettings(options),
  });
  const tuning = settings(`--${experimental}`, {
    "compaction-batch-limit": options.compactionBatchLimit,
    "compaction-sleep-interval": ms(options.compactionSleepMs),
    "watch-progress-notify-interval": lacksOption(version, "watchProgressMs")
      ? undefined
      : ms(options.watchProgressMs),
    "snapshot-catchup-entries": options.catchUpEntries,
    "corrupt-check-time": ms(corruptCheckMs),
  });
  const persist = isAtLeast(version, STORES_CHECKPOINTS) ? leaseCheckpoints : undefined;
  const initialCheck = corruptCheckMs === undefined ? undefined : true;
  const switches = graduated
    ? featureGates({
        LeaseCheckpoint: leaseCheckpoints,
        LeaseCheckpointPersist: persist,
        InitialCorruptCheck: initialCheck,
      })
    : settings("--experimental-", {
        "enable-lease-checkpoint": leaseCheckpoints,
        "enable-lease-checkpoint-persist": persist,
        "initial-corrupt-check": initialCheck,
      });
  return [...stable, ...tuning, ...switches];
}

export function tokenSettings({ authToken, tokenTtlSeconds: ttl }: EtcdServiceOptions): Values {
  if (authToken !== "jwt") return { "auth-token": authToken, "auth-token-ttl": ttl };
  return { "auth-token": webTokens(ttl === undefined ? "1h" : `${ttl}s`) };
}

type Values = { readonly [name: string]: string | number | boolean | undefined };

function settings(prefix: string, values: Values): string[] {
  return Object.entries(values).flatMap(([name, value]) =>
    value === undefined ? [] : [`${prefix}${name}=${value}`],
  );
}

function featureGates(values: Values): string[] {
  const gates = settings("", values);
  return gates.length === 0 ? [] : [`--feature-gates=${gates.join(",")}`];
}

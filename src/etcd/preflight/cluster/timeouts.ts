/** The members' heartbeat interval and election timeout, which etcd's API does not report. Milliseconds. */
import { duration } from "../figures.ts";
import { isMissing, type Missing, orMissing } from "../finding.ts";
import type { PreflightOptions } from "../options.ts";
import { fetchText, gauge, numericFlag } from "./metrics.ts";
import type { Scratch } from "./scratch.ts";
import { type Cluster, type Node, serving } from "./survey.ts";

const DEFAULT_HEARTBEAT = 100;
const DEFAULT_ELECTION = 1000;
/** etcd counts its election timeout in whole heartbeats, and does not start with fewer. */
const FEWEST_TICKS = 5;

/** Both ends are equal if it is known exactly. */
export interface Bounds {
  readonly least: number;
  readonly most: number;
}

interface Setting {
  /** A member's name, the flag of a member, or "given" for the user's values. */
  readonly of: string;
  readonly heartbeat: number | undefined;
  readonly election: number | undefined;
}

export interface Timeouts {
  readonly heartbeat: { readonly value: number; readonly assumed: boolean; readonly isFlag?: true } | Missing;
  readonly election: Bounds | Missing;
  readonly settings: readonly Setting[];
}

export async function findTimeouts(
  options: PreflightOptions,
  cluster: Cluster,
  scratch: Scratch,
): Promise<Timeouts> {
  const given = { of: "given", heartbeat: options.heartbeat, election: options.election };
  const flags = await Promise.all(cluster.nodes.map((node) => flagsOf(node, options)));
  const [asked] = serving(cluster);
  const bounds =
    options.election === undefined
      ? await boundElection(asked, scratch)
      : { least: options.election, most: options.election };
  const shown = cluster.nodes.map((node): Setting => {
    const [heartbeat, election] = ["heartbeat_interval", "election_timeout"].map((name) =>
      reported(node, name),
    );
    return { of: node.name, heartbeat, election };
  });
  // A configuration file makes etcd ignore its flags, and nothing outside the process shows whether it has one. So a flag
  // is never more than an assumption, and not even that unless a lease or the user agrees with the flags.
  const claimed = flags[cluster.nodes.indexOf(asked)]?.election ?? DEFAULT_ELECTION;
  const isPlausible = !isMissing(bounds) && (claimed === options.election || admits(bounds, claimed));
  const claims = flags.map(
    ({ of, heartbeat, election }, i): Setting => ({
      of: `the flag of ${of}`,
      heartbeat: isPlausible && shown[i]?.heartbeat === undefined ? heartbeat : undefined,
      // A flag that differs from the user's value is worth a warning.
      election:
        (isPlausible || options.election !== undefined) && shown[i]?.election === undefined
          ? election
          : undefined,
    }),
  );
  const settings = [given, ...shown, ...claims];
  const known = (name: "heartbeat" | "election") =>
    [given, ...shown].find((setting) => setting[name] !== undefined)?.[name];
  const [heartbeat, exact] = [known("heartbeat"), known("election")];
  const election = exact === undefined ? bounds : { least: exact, most: exact };
  if (heartbeat !== undefined) return { heartbeat: { value: heartbeat, assumed: false }, election, settings };
  const flag = claims.find((each) => each.heartbeat !== undefined)?.heartbeat;
  if (flag !== undefined)
    return { heartbeat: { value: flag, assumed: true, isFlag: true }, election, settings };
  // Whoever changed the election timeout out of sight has probably changed this too.
  const isDefault =
    flags.every((each) => each.heartbeat === undefined) &&
    (exact !== undefined ||
      claims.some((each) => each.election !== undefined) ||
      (!isMissing(election) && election.least < DEFAULT_ELECTION && DEFAULT_ELECTION <= election.most));
  const missing = {
    missing: "the members do not show the heartbeat interval that is in effect",
    remedy: "give --heartbeat-interval",
  };
  return { heartbeat: isDefault ? { value: DEFAULT_HEARTBEAT, assumed: true } : missing, election, settings };
}

/** What etcd's command line claims, unless its pod names a configuration file, with which etcd ignores the flags. */
async function flagsOf({ name, endpoint }: Node, { access }: PreflightOptions): Promise<Setting> {
  const isIgnored = endpoint.pod?.variables.includes("ETCD_CONFIG_FILE");
  const variables = isIgnored ? "" : ((await fetchText(endpoint, access, "/debug/vars")) ?? "");
  const [heartbeat, election] = ["heartbeat-interval", "election-timeout"].map((flag) =>
    numericFlag(variables, flag),
  );
  return { of: name, heartbeat, election };
}

/** The built-in store has metrics for the settings that are in effect. */
function reported({ metrics }: Node, setting: string): number | undefined {
  const seconds = gauge(metrics, `faultline_${setting}_seconds`);
  return seconds === undefined ? undefined : Math.round(seconds * 1000);
}

async function boundElection({ connection }: Node, scratch: Scratch): Promise<Bounds | Missing> {
  const lease = await orMissing("only a lease shows the election timeout that is in effect", () =>
    scratch.grant(connection, 1),
  );
  if (isMissing(lease)) return { missing: lease.missing, remedy: "give --election-timeout" };
  return boundsOfLease(lease.ttl);
}

/**
 * A member lengthens a short lease to one and a half election timeouts, rounded down to whole heartbeats and then up
 * to whole seconds. The first rounding takes most from the fewest heartbeats.
 */
export function boundsOfLease(ttlSeconds: number): Bounds {
  return {
    least: ((ttlSeconds - 1) * 1000) / 1.5,
    most: (ttlSeconds * 1000 * FEWEST_TICKS) / Math.floor(1.5 * FEWEST_TICKS),
  };
}

/** A flag may exceed the timeout that is in effect by less than one heartbeat. */
function admits({ least, most }: Bounds, flag: number): boolean {
  return least < flag && flag < most + most / FEWEST_TICKS;
}

export function describeBounds({ least, most }: Bounds): string {
  return least === most ? duration(most) : `${duration(least)} to ${duration(most)}`;
}

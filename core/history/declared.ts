/**
 * What a fault has declared about itself, as a history records it. Checkers have only the history, and go by this
 * declaration and never by the fault's name.
 *
 * The completion of a start has the declaration in its field `declared`. A history without that field, such as one of
 * Jepsen, gets the declaration of the stock fault of that name. The runner leaves the field out where it would repeat the
 * stock declaration.
 */
import type { Json } from "./op.ts";

/**
 * What a fault does between its start and its heal.
 *
 * - `"down"`: the nodes of its evidence's `nodes` do not run. It can be started with a `target` alone.
 * - `"paused"`: the same, but those nodes keep their memory and their connections.
 * - `"cut"`: the links of its evidence's `cut`, such as `"n1>n2"`, deliver nothing. The value of its start has a `shape`,
 *   such as `"n1|n2,n3"`, in place of a `target`.
 * - `"flapping"`: the same, but those links work from time to time.
 * - `"degraded"`: nodes and links go on working, though some calls are slow or fail.
 * - `"stalled"`: a part of a node stands still. That node may go on sending heartbeats while it serves nothing, so the
 *   system need not serve until the heal.
 */
export type FaultEffect = "down" | "paused" | "cut" | "flapping" | "degraded" | "stalled";

/** The fields of a fault that its declaration is made from. */
interface Declaring {
  readonly effect?: FaultEffect | undefined;
  readonly isGraceful?: boolean | undefined;
  readonly compacts?: boolean;
  readonly needs: readonly string[];
}

/** The abilities that say what a fault changes, beyond its effect on nodes and links. */
const RECORDED = ["admin", "backups", "clocks", "memberChanges", "power", "quotas"] as const;

export type Declaration = {
  /** It is missing if the fault declares none. Such a fault may do anything, and may stop the whole system. */
  readonly effect?: FaultEffect;
  /** True if the fault lets its victims shut down. */
  readonly isGraceful?: true;
  /** Which of the abilities `admin`, `backups`, `clocks`, `memberChanges`, `power` and `quotas` the fault needs. */
  readonly needs?: readonly (typeof RECORDED)[number][];
};

const COMPACTING = ["compact", "compact-kill", "compaction-hunt"];
const DEGRADING = [
  ...["delay", "loss", "duplicate", "reorder", "rate", "corrupt", "reset", "slowdown", "idle-drop"],
  ...["lost-request", "lost-reply", "late-reply", "error-reply", "split-reply", "cut-reply"],
];

/** Stored histories rely on these entries, so an entry never changes, even if the built-in fault of its name does. */
const STOCK: ReadonlyMap<string, Declaration> = new Map<string, Declaration>([
  ["kill", { effect: "down" }],
  ["stop", { effect: "down", isGraceful: true }],
  ["upgrade", { isGraceful: true }],
  ["power", { effect: "down", needs: ["power"] }],
  ["pause", { effect: "paused" }],
  ["partition", { effect: "cut" }],
  ["flapping", { effect: "flapping" }],
  ["stall", { effect: "stalled" }],
  ["clock", { effect: "degraded", needs: ["clocks"] }],
  ["lying-sync", { needs: ["power"] }],
  ["membership", { needs: ["memberChanges"] }],
  ["quota", { needs: ["quotas"] }],
  ["restore", { needs: ["backups"] }],
  ...COMPACTING.map((name): [string, Declaration] => [name, { needs: ["admin"] }]),
  ...DEGRADING.map((name): [string, Declaration] => [name, { effect: "degraded" }]),
]);

/** Stock faults that are over when their start completes. The earliest releases did not record that. */
const INSTANT: ReadonlySet<string> = new Set(["compact", "defragment", "restore", "snapshot", "transfer"]);

/** An operator's action (`instant: true`) is over when it completes: it leaves nothing to heal. */
export function isInstant(name: string, did: Json): boolean {
  return (isMap(did) && did.instant === true) || (INSTANT.has(name) && !(isMap(did) && "declared" in did));
}

/** Whether all that the fault does is change the clocks of nodes. */
export function skewsClocks({ effect, needs = [] }: Declaration): boolean {
  return effect === "degraded" && needs.includes("clocks");
}

export function changesMembers({ needs = [] }: Declaration): boolean {
  return needs.includes("memberChanges");
}

function declarationOf({ effect, isGraceful, compacts, needs }: Declaring): Declaration {
  const recorded = RECORDED.filter((ability) => needs.includes(ability) || (compacts && ability === "admin"));
  return {
    ...(effect && { effect }),
    ...(isGraceful === true && { isGraceful }),
    ...(recorded.length > 0 && { needs: recorded }),
  };
}

/** The declaration of the fault `name`, whose start has completed with `value`. */
export function declaredIn(name: string, value: Json): Declaration {
  const { declared }: { readonly [field: string]: Json } = isMap(value) ? value : {};
  if (isMap(declared)) {
    const { effect, isGraceful, needs } = declared as Declaration;
    return declarationOf({ effect, isGraceful, needs: Array.isArray(needs) ? needs : [] });
  }
  return STOCK.get(name) ?? {};
}

/** The value of the completion of a start, such that `declaredIn` reads the declaration of `fault` from it. */
export function declaring(fault: Declaring & { readonly name: string }, value: Json): Json {
  const declared = declarationOf(fault);
  const isStock =
    JSON.stringify(declared) === JSON.stringify(declaredIn(fault.name, value)) &&
    isInstant(fault.name, value) === isInstant("", value);
  if (isStock) return value;
  return isMap(value) ? { ...value, declared } : { ...(value !== null && { value }), declared };
}

function isMap(value: Json | undefined): value is { readonly [field: string]: Json } {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

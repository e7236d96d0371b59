/** The part of booting that all backends share: the start order, and the error for a node that does not come up. */

import type { NodeId } from "../../core/history/op.ts";
import type { ServiceNodes } from "../../core/plan/services.ts";
import { SetupAssertion, usersAssertion } from "../../core/result/assertions/stray.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { RealSystem } from "./program.ts";

/** Calls `start` for each service, after the calls for all its dependencies have resolved. */
export async function inOrder<Each extends ServiceNodes>(
  services: readonly Each[],
  start: (service: Each) => Promise<void>,
): Promise<void> {
  const started = new Map<Each, Promise<void>>();
  const once = (service: Each): Promise<void> => {
    const needed = services.filter(({ name }) => service.dependsOn.includes(name));
    if (!started.has(service))
      started.set(
        service,
        needed.length === 0 ? start(service) : Promise.all(needed.map(once)).then(() => start(service)),
      );
    return started.get(service) as Promise<void>;
  };
  await Promise.all(services.map(once));
}

/** Remembers the setups whose last attempt failed an assertion. They are retried like others, since a node may be slow. */
export class Setups {
  readonly #failed = new Map<string, string>();

  /** `subject` is a node or a system. */
  async attempt(subject: string, setup: () => unknown): Promise<void> {
    try {
      await setup();
      this.#failed.delete(subject);
    } catch (error) {
      const message = usersAssertion(error);
      if (message === undefined) this.#failed.delete(subject);
      else this.#failed.set(subject, message);
      throw error;
    }
  }

  /** The error for a boot that is given up, if an assertion is the reason. */
  violation(): SetupAssertion | undefined {
    const [first] = this.#failed;
    return first && new SetupAssertion(`${first[0]} fails its setup: ${first[1]}`);
  }
}

/** How long a boot may take by default. It is generous, since CI machines are slow. */
export const BOOT_MS = 120_000;

/** The longest `bootTimeoutMs` of a system and its services, or else the default. */
export function bootLimitOf(
  system: object,
  services: readonly { readonly definition: object }[],
): { readonly limitMs: number; readonly isStated: boolean } {
  const limits = [system, ...services.map(({ definition }) => definition)].flatMap(
    (each: Pick<RealSystem, "bootTimeoutMs">) => each.bootTimeoutMs ?? [],
  );
  const isStated = limits.length > 0;
  return { limitMs: isStated ? Math.max(...limits) : BOOT_MS, isStated };
}

/** What keeps nodes from booting. They need not be the node through which the step of the boot was tried. */
export class Stuck extends Error {
  /** The reason is that of the first. */
  readonly nodes: readonly NodeId[];
  /** What is said of each of them, such as "has not opened its port 80". */
  readonly stepOf: (node: NodeId) => string;

  constructor(nodes: readonly NodeId[], step: string | ((node: NodeId) => string), cause: unknown) {
    const stepOf = typeof step === "string" ? () => step : step;
    super(`${stepOf(nodes[0] as NodeId)}: ${cause instanceof Error ? cause.message : String(cause)}`);
    this.nodes = nodes;
    this.stepOf = stepOf;
  }
}

/** A TCP port that a node has opened. */
export interface OpenPort {
  readonly port: number;
  readonly isOnlyOnLocalhost: boolean;
}

const SHOWN_PORTS = 12;

/** A line for each node whose ports are known. */
export function openPortsInWords(
  nodes: readonly NodeId[],
  portsOf: (node: NodeId) => readonly OpenPort[] | undefined,
): string[] {
  return nodes.flatMap((node) => {
    const ports = portsOf(node)?.toSorted((a, b) => a.port - b.port);
    if (ports === undefined) return [];
    if (ports.length === 0) return `${node} listens on no TCP port.`;
    const each = ports.map(
      ({ port, isOnlyOnLocalhost }) =>
        `${port}${isOnlyOnLocalhost ? " (only on localhost; bind the address `listen` instead)" : ""}`,
    );
    const more = each.length > SHOWN_PORTS ? ` and ${each.length - SHOWN_PORTS} more` : "";
    return `${node} listens on ${each.length > 1 ? "ports" : "port"} ${each.slice(0, SHOWN_PORTS).join(", ")}${more}.`;
  });
}

/** The advice for a program that has not found a relative path, such as the project's `.env`. */
export function directoryAdvice(hasOwnDirectory: boolean, log: readonly string[]): string[] {
  if (!hasOwnDirectory || !log.some((line) => /ENOENT: [^']*'[^/]/.test(line))) return [];
  return [`A node runs in its own directory. Add worksIn: "project" to its program for the project's.`];
}

/** The error for a node that never served. That is a wrong setup, not a finding. `log` is the end of the node's log. */
export function bootFailure(
  system: string,
  node: NodeId,
  what: string,
  log?: readonly string[],
  advice: readonly string[] = [],
): UsageError {
  const quoted =
    log?.length === 0 ? ["It logged nothing."] : log && ["Its log ends:", ...log.map((line) => `  ${line}`)];
  const readiness = what.startsWith("is not ready")
    ? ["If the definition has no `ready`, the check is a read through its client, so examine that request."]
    : [];
  return new UsageError(
    [`node ${node} of system ${system} ${what}`, ...(quoted ?? []), ...advice, ...readiness].join("\n"),
  );
}

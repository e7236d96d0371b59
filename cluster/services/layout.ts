/** How the nodes of one service differ: in their ports, in their host names, and in the order of their first starts. */
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { suggestion } from "../../core/plan/names.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Program } from "./program.ts";

/** The key under which the program of a compose file's service has its ports, by those at which they are published. */
export const PUBLISHED: unique symbol = Symbol.for("faultline.published");
export type PublishingProgram = Program & { readonly [PUBLISHED]?: NodeLayout["published"] };

interface NodeLayout {
  /** Clients connect to the first. */
  readonly ports: readonly number[];
  readonly aliases: readonly string[];
  readonly published?: { readonly [port: string]: number } | undefined;
  readonly startsAfter: readonly NodeId[];
  /** The texts among its files and variables that hold a certificate. */
  readonly certificates: readonly string[];
}

export type Layout = ReadonlyMap<NodeId, NodeLayout>;

/** How long a node waits after those that it joins have opened their ports. The first has to elect itself meanwhile. */
export const JOIN_PAUSE: Nanos = 3 * SECOND;

/** `listed` are the service's `ports`. The programs are not validated yet, so what has a wrong type is left out. */
export function layoutOf(
  listed: readonly number[],
  programs: ReadonlyMap<NodeId, PublishingProgram | undefined>,
): Layout {
  const all = [...programs.values()];
  const declared = all.map((program) => listOf(program?.ports).map(Number));
  const named = all.map((program, i) => {
    const values = valuesOf(program);
    return listed.filter((port) => declared[i]?.includes(port) || values.includes(String(port)));
  });
  const isOfOne = (port: number): boolean => named.filter((ports) => ports.includes(port)).length === 1;
  const own = named.map((ports) => ports.filter(isOfOne));
  // A list such as [4101, 4102, 4103] is divided only if each node is given a port of it that no other is.
  const isDivided = listed.slice(0, 1).some(isOfOne) && own.every((ports) => ports.length > 0);
  const shared = isDivided ? listed.filter((port) => !isOfOne(port)) : listed;
  return new Map(
    [...programs].map(([node, program], i) => [
      node,
      {
        ports: [...new Set([...((isDivided && own[i]) || []), ...shared, ...(declared[i] ?? [])])],
        aliases: listOf(program?.aliases),
        published: program?.[PUBLISHED],
        startsAfter: listOf(program?.startsAfter),
        certificates: [program?.files, program?.env]
          .flatMap((each) => Object.values<unknown>(each ?? {}).map(String))
          .filter((text) => text.includes("-----BEGIN CERTIFICATE-----")),
      },
    ]),
  );
}

/** Whether some node has a port that another lacks. */
export function hasOwnPorts(layout: Layout): boolean {
  return new Set([...layout.values()].map(({ ports }) => ports.join())).size > 1;
}

/** Whether some node joins another. */
export function hasOrder(layout: Layout | undefined): boolean {
  return [...(layout?.values() ?? [])].some(({ startsAfter }) => startsAfter.length > 0);
}

/** Throws UsageError if the node would wait forever. */
export function requireOrder(layout: Layout, node: NodeId): void {
  const awaited = new Set(layout.get(node)?.startsAfter);
  for (const other of awaited) {
    const earlier = layout.get(other)?.startsAfter;
    if (earlier === undefined)
      throw new UsageError(
        `startsAfter: there is no node ${other}; ${suggestion(other, [...layout.keys()])}`,
      );
    for (const each of earlier) awaited.add(each);
  }
  if (awaited.has(node))
    throw new UsageError(`startsAfter: ${node} would wait for itself; let one node start first`);
}

function listOf<Item>(given: readonly Item[] | undefined): readonly Item[] {
  return Array.isArray(given) ? given : [];
}

/** The whole values that a program is given: those of `PORT=1`, `--port 1`, `--port=1` and `--listen :1`. */
function valuesOf(program: Program | undefined): string[] {
  const words = [program?.command, program?.commands, Object.values(program?.env ?? {})].flat(2);
  return words.map((word) => String(word).replace(/^(-[\w.-]+=)?((0\.0\.0\.0)?:)?/, ""));
}

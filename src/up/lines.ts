/** What is printed about a cluster that is up. */
import { quote } from "shlex";
import { servicesOf } from "../../cluster/services/services.ts";
import { type FaultSpan, fields } from "../../core/history/fault-spans.ts";
import { isObject } from "../../core/history/json.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import type { HeldCluster, Roles } from "../../core/runner/held.ts";
import { inline } from "../../core/script/steps.ts";
import { faultLabel } from "../../reports/explain/fault-effects.ts";
import { counted } from "../../reports/html/format.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { builtins } from "../registry.ts";

const LABEL = 10;
/** The fields of evidence that a fault's label has already. */
const IN_LABEL = ["nodes", "cut", "sides", "shape", "target", "round", "instant", "effect", "needs", "hits"];

export function labelled(label: string, ...texts: readonly string[]): string[] {
  return texts.map((text, i) => `  ${(i === 0 ? label : "").padEnd(LABEL - 2)}  ${text}`);
}

export function evidenceLines(
  label: string,
  span: FaultSpan,
  evidence: Json,
  nodes: readonly NodeId[],
): string[] {
  const shown = Object.entries(fields(evidence)).filter(([field]) => !IN_LABEL.includes(field));
  const pairs = (entries: readonly [string, Json][]): string =>
    entries.map(([field, value]) => `${field}: ${inline(value)}`).join(", ");
  const isByNode = ([, value]: [string, Json]): boolean =>
    nodes.some((node) => isObject(fields(value)[node] ?? null));
  const ofNodes = shown
    .filter(isByNode)
    .flatMap(([, value]) => Object.entries(fields(value)).map((each) => pairs([each])));
  const texts = [pairs(shown.filter((each) => !isByNode(each))), ...ofNodes].filter((text) => text !== "");
  return [...labelled(label, faultLabel(span, nodes)), ...labelled("Evidence", ...texts)];
}

/** Who leads now, after an action. */
export async function stateLines(held: HeldCluster): Promise<string[]> {
  const { leaders, states } = await held.roles();
  const [leader = "no node is known to lead", ...others] = leaders;
  const away = [...states].filter(([, state]) => ["paused", "down", "removed"].includes(state));
  const notes = [
    ...others.map((node) => `${node} also says that it leads`),
    ...away.map(([node, state]) => `${node} is ${state}`),
  ];
  return labelled("Leader", [leader, ...notes].join("; "));
}

export async function statusLines(held: HeldCluster, roles?: Roles): Promise<string[]> {
  const { nodes, exposed, faultsInForce } = held;
  const { states } = roles ?? (await held.roles());
  const [names, urls] = [[...nodes, " ".repeat(LABEL - 2)], [...exposed.urls.values()]].map((texts) =>
    Math.max(0, ...texts.map(({ length }) => length)),
  ) as [number, number];
  const faults = faultsInForce.map((span) => faultLabel(span, nodes));
  return [
    ...nodes.map(
      (node) =>
        `  ${node.padEnd(names)}  ${(exposed.urls.get(node) ?? "").padEnd(urls)}  ${states.get(node)}`,
    ),
    ...labelled("Faults", ...(faults.length > 0 ? faults : ["none"])),
    ...labelled("Logs", exposed.logs),
  ];
}

/** The first screen. Its lines to `paste` must not be broken. */
export async function bannerOf(
  held: HeldCluster,
  system: SystemDefinition,
): Promise<{ readonly title: string; readonly lines: string[]; readonly paste: string[] }> {
  const { plan, nodes } = held;
  const roles = await held.roles();
  const where = { docker: "in containers", processes: "as processes" }[plan.place] ?? `on ${plan.place}`;
  const example = roles.leaders.length > 0 && nodes.length > 1 ? "partition leader" : `pause ${nodes[0]}`;
  const bug = plan.bug === "" ? "" : `, with the bug ${plan.bug}`;
  return {
    title: `${plan.system} on ${counted(nodes.length, "node")} ${where}${bug}, until Ctrl-C`,
    lines: [
      ...(await statusLines(held, roles)),
      ...labelled(
        "Commands",
        `${example}, kill ${nodes.at(-1)}, heal, status, logs ${nodes[0]}, help, down`,
        "type them here, or in this folder after npx faultline up",
      ),
    ],
    paste: pasteLines(held, system, roles.leaders),
  };
}

/** Nodes that speak TLS get no lines, since a client would need their certificates. */
function pasteLines(
  { plan, exposed }: HeldCluster,
  system: SystemDefinition,
  leaders: readonly NodeId[],
): string[] {
  const urlOf = (node: NodeId): string => exposed.urls.get(node) ?? "";
  const etcdctl = (nodes: readonly NodeId[], words: string): string =>
    `etcdctl --endpoints=${nodes.map((node) => new URL(urlOf(node)).host).join(",")} ${words}`;
  return servicesOf(system, plan).flatMap(({ definition, nodes }) => {
    const [first] = nodes;
    if (first === undefined || !urlOf(first).startsWith("http://")) return [];
    if (Object(definition).clients?.etcd === undefined)
      return builtins.systems.some(({ name }) => name === definition.name)
        ? []
        : `curl -i ${quote(urlOf(first))}`;
    const rivals = nodes.filter((node) => leaders.includes(node));
    const uses =
      rivals.length > 1
        ? [
            ...rivals.map((node) => etcdctl([node], `put greeting hello-from-${node}`)),
            ...rivals.map((node) => etcdctl([node], "get greeting")),
          ]
        : [etcdctl(nodes, "put greeting hello")];
    return [
      etcdctl(nodes, "endpoint status -w table"),
      ...uses,
      `curl -sS ${urlOf(first)}/v3/kv/range -d '{"key":"${btoa("greeting")}"}'`,
    ];
  });
}

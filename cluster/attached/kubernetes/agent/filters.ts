/** The rules of partitions, as a table of nftables in the network namespace of each pod. */
import { execFile } from "node:child_process";
import { isIPv4, isIPv6 } from "node:net";
import { promisify } from "node:util";
import { targetOf } from "../../../files.ts";
import { readProc } from "../../../proc.ts";
import { turns } from "../../../turns.ts";
import { processesOf } from "./processes.ts";
import type { Drops, Filtered, Rule } from "./protocol.ts";

const TABLE = "inet faultline";
/** Deleting a table that does not exist is an error. */
const REMOVAL = [`add table ${TABLE}`, `delete table ${TABLE}`];
/** How often a pod without a network is looked for. Its sandbox starts well before its containers. */
const POLL_MS = 20;
/** The rules of a pod that is unknown to its peers. They have no counter, as what they drop may be for anybody. */
const QUARANTINE = [
  "oif lo accept",
  "meta l4proto { tcp, udp } th dport 53 accept",
  "tcp flags & (syn | ack) == syn drop",
  "meta l4proto { udp, sctp } drop",
];
/** The counters of /proc/net/snmp and snmp6 that stay at 0 until a program uses the network. */
const USES = /^(Tcp(Active|Passive)Opens|Udp6?(In|Out)Datagrams)$/;

/** Pods are named by their `uid`. */
export class Filters {
  /** The pods that have a table. */
  readonly #filtered = new Set<string>();
  /** The rules of pods that have no network yet. */
  readonly #pending = new Map<string, readonly Rule[]>();
  /** The pods that may have reached a peer before they had a table. */
  readonly #late = new Set<string>();
  readonly #inTurn = turns();
  #timer: NodeJS.Timeout | undefined;

  /** Removes a table that another agent has left. It rejects if the rules of this pod cannot be changed. */
  async clear(pod: string): Promise<void> {
    const pid = memberOf(pod);
    if (pid !== undefined) await nft(pid, REMOVAL.join("\n"));
  }

  /** Replaces the rules in one transaction. */
  set(pod: string, rules: readonly Rule[]): Promise<Filtered> {
    return this.#inTurn(async () => ({ drops: await this.#set(pod, rules), isLate: this.#late.delete(pod) }));
  }

  async close(): Promise<void> {
    const pods = await this.#inTurn(async () => [...this.#filtered, ...this.#pending.keys()]);
    await Promise.all(pods.map((pod) => this.set(pod, [])));
  }

  async #set(pod: string, rules: readonly Rule[]): Promise<Drops> {
    this.#pending.delete(pod);
    if (rules.length === 0 && !this.#filtered.has(pod)) return {};
    const pid = memberOf(pod);
    try {
      if (pid !== undefined) {
        const drops = this.#filtered.has(pod) ? await dropsIn(pid) : {};
        await nft(pid, [...REMOVAL, ...(rules.length > 0 ? tableOf(rules) : [])].join("\n"));
        const isNew = !this.#filtered.has(pod) && rules.some((rule) => rule.isUnknownToPeers);
        if (isNew && hasUsedNetwork(pid)) this.#late.add(pod);
        if (rules.length > 0) this.#filtered.add(pod);
        else this.#filtered.delete(pod);
        return drops;
      }
    } catch (error) {
      if (memberOf(pod) === pid) throw error;
      return this.#set(pod, rules);
    }
    this.#filtered.delete(pod);
    if (rules.length > 0) this.#pending.set(pod, rules);
    this.#timer ??= setTimeout(() => this.#inTurn(() => this.#retry()), POLL_MS);
    return {};
  }

  /** The tester sets the rules again when the pod runs, and learns of any error then. */
  async #retry(): Promise<void> {
    this.#timer = undefined;
    for (const [pod, rules] of [...this.#pending]) await this.#set(pod, rules).catch(() => {});
  }
}

/** A process in the pod's own network. The agent has the network of the machine, which must never get a rule. */
function memberOf(pod: string): number | undefined {
  const machine = targetOf("/proc/self/ns/net");
  return processesOf(pod).find((pid) => (targetOf(`/proc/${pid}/ns/net`) ?? machine) !== machine);
}

function hasUsedNetwork(pid: number): boolean {
  // In snmp, a line of names is followed by a line of counts. In snmp6, each line has a name and its count.
  const rowsOf = (file: string): string[][] =>
    readProc(pid, `net/${file}`)
      .split("\n")
      .map((line) => line.split(/:?\s+/));
  const counts = rowsOf("snmp").flatMap(([protocol, ...names], row, rows) =>
    names.map((name, column) => [protocol + name, rows[row + 1]?.[column + 1]]),
  );
  return [...counts, ...rowsOf("snmp6")].some(([name = "", count]) => USES.test(name) && Number(count) > 0);
}

function tableOf(rules: readonly Rule[]): string[] {
  const drop = (id: number, chain: string, match: string, addresses: readonly string[]): string[] =>
    Object.entries({ ip: addresses.filter(isIPv4), ip6: addresses.filter(isIPv6) })
      .filter(([, own]) => own.length > 0)
      .map(
        ([ip, own]) =>
          `add rule ${TABLE} ${chain} ${ip} ${match.replace("%", `{ ${own.join(", ")} }`)} counter name cut-${id} drop`,
      );
  return [
    `add table ${TABLE}`,
    ...["input", "output"].map(
      (hook) => `add chain ${TABLE} ${hook} { type filter hook ${hook} priority -300; }`,
    ),
    ...rules.flatMap(({ id, from, to, isUnknownToPeers }) => [
      `add counter ${TABLE} cut-${id}`,
      ...drop(id, "input", "saddr %", from),
      // A program that sends UDP gets an error from such a rule, which a true partition would not give it.
      ...drop(id, "output", isUnknownToPeers ? "daddr %" : "daddr % meta l4proto tcp", to),
    ]),
    ...(rules.some((rule) => rule.isUnknownToPeers) ? QUARANTINE : []).map(
      (rule) => `add rule ${TABLE} output ${rule}`,
    ),
  ];
}

async function dropsIn(pid: number): Promise<Drops> {
  const counters = (await nft(pid, "list counters")).matchAll(/counter cut-(\d+) \{\s*packets (\d+)/g);
  return Object.fromEntries([...counters].map(([, id, packets]) => [id, Number(packets)]));
}

async function nft(pid: number, script: string): Promise<string> {
  const { stdout } = await promisify(execFile)("nsenter", ["-t", String(pid), "-n", "nft", script]).catch(
    ({ stderr, code }: { readonly stderr?: string; readonly code?: string }) => {
      throw new Error(stderr?.split("\n", 1)[0] || `nsenter could not be run (${code})`);
    },
  );
  return stdout;
}

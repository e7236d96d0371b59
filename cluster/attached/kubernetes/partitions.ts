/** Partitions between pods. Both ends of a link have its rule, so a cut holds while one of the two pods is replaced. */
import type { LinkHandle } from "../../../core/cluster.ts";
import { turns } from "../../turns.ts";
import type { Rule } from "./agent/protocol.ts";
import type { Agents } from "./agents.ts";
import type { Pod, Pods } from "./pods.ts";

/** Pods are named by their names. */
export type Links = readonly (readonly [from: string, to: string])[];

interface Cut {
  readonly links: Links;
  dropped: number;
}

/** How long the replacement of a pod waits for the address of a peer's replacement. */
const ARRIVAL_MS = 15_000;

export class Partitions {
  /** Why a partition may not have held, in sentences. */
  readonly leaks = new Set<string>();
  readonly #names: readonly string[];
  readonly #pods: Pods;
  readonly #agents: Agents;
  /** All cuts so far. A rule's `id` is the position of its cut. */
  readonly #cuts: Cut[] = [];
  readonly #active = new Set<Cut>();
  /** The pod of each name that has rules, and what they were set for. */
  readonly #applied = new Map<string, { readonly pod: Pod; readonly state: string }>();
  /** The pods whose addresses the rules of their peers have, by `uid`. */
  readonly #known = new Set<string>();
  /** Resolves when the peers of each pod's latest replacement have its address. */
  readonly #arrivals = new Map<string, Promise<unknown>>();
  readonly #inTurn = turns();
  readonly #oneByOne = turns();

  constructor(names: readonly string[], pods: Pods, agents: Agents) {
    this.#names = names;
    this.#pods = pods;
    this.#agents = agents;
    pods.subscribe((pod) => {
      if (this.#active.size === 0) return;
      const renew = (): Promise<unknown> =>
        this.#renew().catch(({ message }: Error) =>
          this.leaks.add(`A partition may not have held for the replacement of ${pod.name}: ${message}.`),
        );
      void renew();
      if (pod.machine === undefined || agents.covers(pod) || this.#peersOf(pod.name).length === 0) return;
      this.leaks.add(
        `Pod ${pod.name} moved to a machine without an agent, so a partition may have reached it late.`,
      );
      // The run learns of a failed agent from `Agents`.
      agents.of(pod).then(renew, () => {});
    });
  }

  get hasFault(): boolean {
    return this.#active.size > 0;
  }

  /**
   * Calls `release`, which lets the pod be replaced. Two replacements on both ends of a cut link could reach each other
   * before either address is in a rule, so the second waits for the address of the first.
   */
  admit({ name, uid }: Pod, release: () => Promise<void>): Promise<void> {
    return this.#oneByOne(async () => {
      await Promise.all(this.#peersOf(name).map((peer) => this.#arrivals.get(peer)));
      await release();
      const arrival = this.#pods.until(
        name,
        (pod) => pod.uid !== uid && pod.addresses.length > 0,
        ARRIVAL_MS,
      );
      this.#arrivals.set(
        name,
        arrival.then(() => this.#renew()).catch(() => {}),
      );
    });
  }

  get hasDropped(): boolean {
    return this.#cuts.some(({ dropped }) => dropped > 0);
  }

  /** True if links were cut, and no packet tried to cross them. */
  get hasDroppedNothing(): boolean {
    return (
      this.#active.size === 0 &&
      this.#cuts.some(({ links }) => links.length > 0) &&
      this.#cuts.every(({ dropped }) => dropped === 0)
    );
  }

  async cut(links: Links): Promise<LinkHandle> {
    const ends = links.flat().flatMap((name) => this.#pods.get(name) ?? []);
    await Promise.all(ends.map((pod) => pod.machine && this.#agents.of(pod)));
    const cut = { links, dropped: 0 };
    const heal = async (): Promise<{ dropped: number }> => {
      this.#active.delete(cut);
      await this.#renew();
      return { dropped: cut.dropped };
    };
    this.#cuts.push(cut);
    this.#active.add(cut);
    await this.#renew().catch(async (error: unknown) => {
      await heal().catch(() => {});
      throw error;
    });
    return { heal };
  }

  /** Reads the counters of a pod, which end with it. */
  count(name: string): Promise<void> {
    return this.#inTurn(() => this.#apply(name, true));
  }

  healAll(): Promise<void> {
    this.#active.clear();
    return this.#renew();
  }

  #renew(): Promise<void> {
    return this.#inTurn(async () => {
      const addressed = this.#names
        .map((name) => this.#pods.get(name))
        .filter((pod) => pod?.addresses.length);
      // Without a cut in force, no pod can slip through before its peers have their rules.
      if (this.#applied.size === 0) for (const pod of addressed) this.#known.add((pod as Pod).uid);
      await Promise.all(this.#names.map((name) => this.#apply(name)));
      for (const pod of addressed) this.#known.add((pod as Pod).uid);
      await Promise.all(this.#names.map((name) => this.#apply(name)));
    });
  }

  async #apply(name: string, isForced = false): Promise<void> {
    const [pod, before] = [this.#pods.get(name), this.#applied.get(name)];
    // The rules of the other pods do not wait for an agent that is starting.
    const isThere =
      pod !== undefined && this.#agents.covers(pod) && (!pod.isDeleted || pod.addresses.length > 0);
    const rules = isThere ? this.#rulesOf(pod) : [];
    if (before !== undefined && (rules.length === 0 || before.pod.uid !== pod?.uid)) {
      await this.#filter(before.pod, []);
      this.#applied.delete(name);
    }
    const state = JSON.stringify([pod?.uid, pod?.running, rules]);
    if (pod === undefined || rules.length === 0 || (before?.state === state && !isForced)) return;
    this.#applied.set(name, { pod, state: "" });
    await this.#filter(pod, rules);
    this.#applied.set(name, { pod, state });
  }

  async #filter(pod: Pod, rules: readonly Rule[]): Promise<void> {
    const { channel } = await this.#agents.of(pod);
    const { drops, isLate } = await channel.call("filter", pod, rules);
    for (const [id, packets] of Object.entries(drops)) (this.#cuts[Number(id)] as Cut).dropped += packets;
    if (isLate)
      this.leaks.add(
        `The replacement of pod ${pod.name} started before it had its rules, so a partition may have reached it late.`,
      );
  }

  /** The pods from which the pod of this name is cut off, in either direction. */
  #peersOf(name: string): string[] {
    const links = [...this.#active].flatMap((cut) => cut.links).filter((link) => link.includes(name));
    return links.flat().filter((end) => end !== name);
  }

  #rulesOf({ name, uid }: Pod): Rule[] {
    const addressesOf = (peer: string): readonly string[] => this.#pods.get(peer)?.addresses ?? [];
    return [...this.#active]
      .filter(({ links }) => links.flat().includes(name))
      .map((cut) => ({
        id: this.#cuts.indexOf(cut),
        from: cut.links.flatMap(([from, to]) => (to === name ? addressesOf(from) : [])),
        to: cut.links.flatMap(([from, to]) => (from === name ? addressesOf(to) : [])),
        isUnknownToPeers: !this.#known.has(uid),
      }));
  }
}

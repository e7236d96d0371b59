/** The two calls of the nemesis between which a minority of a dependency or a store stays broken. */
import { abilityOf, linksOf } from "../cluster/abilities.ts";
import type { Cluster, LinkHandle } from "../cluster.ts";
import type { Minority } from "../history/minority.ts";
import type { Json, Nanos, NodeId } from "../history/op.ts";
import { CLIENTS } from "../plan/regions.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { Test } from "./interfaces.ts";
import { membersAmong } from "./members.ts";
import { endOfBackoff } from "./patience.ts";
import type { Recording } from "./recording.ts";
import type { Healer } from "./recovery.ts";

/** Seconds, unless the plan has `availability.minority`. */
const USUAL_BOUND = 60;

export class MinorityCalls {
  readonly #test: Test<unknown>;
  readonly #cluster: Cluster<unknown>;
  readonly #recording: Recording<unknown>;
  readonly #healer: Healer;
  /** Refuses the clients that dial a broken member themselves, and counts them. */
  #refusal: { readonly away: readonly NodeId[]; readonly handle: LinkHandle } | undefined;
  #dialled = 0;
  /** Brings the nodes of a store back. */
  #rejoin: (() => Promise<unknown>) | undefined;

  constructor(test: Test<unknown>, cluster: Cluster<unknown>, recording: Recording<unknown>, healer: Healer) {
    this.#test = test;
    this.#cluster = cluster;
    this.#recording = recording;
    this.#healer = healer;
  }

  /** How long the other nodes may take to serve. */
  get bound(): Nanos {
    const { plan, store } = this.#test;
    const usual = store === undefined ? USUAL_BOUND : this.#healer.bound / SECOND;
    return Math.round((plan.availability.minority || usual) * SECOND);
  }

  async #cutOff(minority: Minority): Promise<Json> {
    const cluster = this.#cluster;
    const { away, fault } = minority;
    const entry = membersAmong(this.#recording.nodes, cluster).filter((node) => !away.includes(node));
    if (fault === "partition") {
      const pairs = away.flatMap((a) => entry.flatMap((b) => [[a, b] as const, [b, a] as const]));
      const handle = await linksOf(cluster).inject(pairs, { cut: true });
      this.#rejoin = () => handle.heal();
      // A client may follow a redirect without reporting it.
      if (cluster.can.connections !== undefined) await this.#keepClientsFrom(away);
    } else {
      const processes = abilityOf(cluster, "processes");
      this.#rejoin = () => Promise.all(away.map((node) => processes.resume(node)));
      for (const node of away) await processes.pause(node);
    }
    return { ...minority, entry, bound: this.bound };
  }

  /** The nemesis's first call. */
  async awaitMajority(minority: Minority): Promise<Json> {
    if (minority.isOwn) return this.#cutOff(minority);
    const recording = this.#recording;
    const { service, away, fault } = minority;
    const members = this.#cluster.services?.find(({ name }) => name === service)?.nodes ?? [];
    const recovered = await this.#healer.timeToServe(members.filter((node) => !away.includes(node)));
    await this.#keepClientsFrom(away);
    const backoff = Math.max(
      0,
      endOfBackoff(recording.history(), this.#test.faults, fault) - recording.now(),
    );
    return { ...minority, entry: recording.nodes, recovered, bound: this.bound + backoff };
  }

  /** The nemesis's second call. */
  async end(): Promise<Json> {
    if (this.#rejoin !== undefined) await this.#rejoin();
    this.#rejoin = undefined;
    this.#dialled += (await this.#refusal?.handle.heal())?.refused ?? 0;
    this.#refusal = undefined;
    return { dialled: this.#dialled };
  }

  async #keepClientsFrom(away: readonly NodeId[]): Promise<void> {
    await this.#refuse(away);
    for (const node of away) await linksOf(this.#cluster).resetClients(node);
  }

  async #refuse(away: readonly NodeId[]): Promise<void> {
    const pairs = away.map((node) => [CLIENTS, node] as const);
    this.#refusal = { away, handle: await linksOf(this.#cluster).inject(pairs, { refuse: true }) };
  }

  /** Whether a client has dialled a broken member itself. Only a heal gives the count. */
  async isBypassed(): Promise<boolean> {
    if (this.#refusal === undefined) return false;
    const { away } = this.#refusal;
    await this.end();
    await this.#refuse(away);
    return this.#dialled > 0;
  }
}

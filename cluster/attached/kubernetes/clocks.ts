/** The wall clocks of pods. A skew passes on to a pod's replacement, also on another machine. */
import type { Clocks } from "../../../core/cluster.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { Json, Nanos } from "../../../core/history/op.ts";
import { turns } from "../../turns.ts";
import type { ClockMethod } from "./agent/protocol.ts";
import type { Agents } from "./agents.ts";
import type { Pod, Pods } from "./pods.ts";

/** Its methods take the names of pods. */
export class PodClocks implements Clocks {
  readonly #agents: Agents;
  /** The latest pod of each name that had a machine. The agent of that machine knows the skew. */
  readonly #placed = new Map<string, Pod>();
  readonly #rates = new Map<string, number>();
  readonly #moved = new Set<string>();
  readonly #inTurn = turns();

  /** All pods have to run. */
  constructor(names: readonly string[], pods: Pods, agents: Agents) {
    this.#agents = agents;
    for (const name of names) this.#placed.set(name, pods.get(name) as Pod);
    // The run learns of a failed agent from `Agents`.
    pods.subscribe((pod) => this.#inTurn(() => this.#follow(pod)).catch(() => {}));
  }

  get hasFault(): boolean {
    return this.#moved.size > 0;
  }

  jump(name: string, by: Nanos): Promise<Json> {
    this.#moved.add(name);
    return this.#inTurn(() => this.#call("jump", name, by));
  }

  drift(name: string, rate: number): Promise<Json> {
    this.#moved.add(name);
    this.#rates.set(name, rate);
    return this.#inTurn(() => this.#call("drift", name, rate));
  }

  reset(name: string): Promise<Json> {
    this.#moved.delete(name);
    this.#rates.delete(name);
    return this.#inTurn(() => this.#call("reset", name));
  }

  async offset(name: string): Promise<Nanos> {
    return Number(await this.#inTurn(() => this.#call("offset", name)));
  }

  async #follow(pod: Pod): Promise<void> {
    const { name, machine, uid } = pod;
    const before = this.#placed.get(name);
    if (machine === undefined || uid === before?.uid) return;
    const { was = 0 } = machine === before?.machine ? {} : fields(await this.#call("reset", name));
    this.#placed.set(name, pod);
    (await this.#agents.of(pod)).channel.notify("follow", pod);
    if (was !== 0) await this.#call("jump", name, Number(was));
    const rate = this.#rates.get(name);
    if (rate !== undefined && machine !== before?.machine) await this.#call("drift", name, rate);
  }

  async #call(method: ClockMethod, name: string, value = 0): Promise<Json> {
    const pod = this.#placed.get(name) as Pod;
    return (await this.#agents.of(pod)).channel.call("clock", method, pod, value);
  }
}

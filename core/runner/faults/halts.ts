/** Which faults keep each node down or paused. A node runs again only when the last of these faults has let it go. */
import { LEFT_TO_ANOTHER_FAULT, type Processes } from "../../cluster.ts";
import type { Json, NodeId } from "../../history/op.ts";

/** Stands for one injector. */
export type Owner = symbol;

interface Halt {
  readonly owner: Owner;
  readonly kind: "down" | "paused";
  /** False while the backend is still halting the node. */
  isDone: boolean;
}

export class Halts {
  readonly #processes: Processes;
  readonly #halts = new Map<NodeId, Halt[]>();
  /** The nodes that a fault has wanted to start while another fault held them. */
  readonly #due = new Set<NodeId>();

  constructor(processes: Processes) {
    this.#processes = processes;
  }

  /** The processes as one fault sees them. The backend is called at once, since a kill may aim between two system calls. */
  processesOf(owner: Owner): Partial<Processes> {
    const processes = this.#processes;
    const halting = (verb: "kill" | "stop" | "pause", kind: Halt["kind"]) => (node: NodeId) => {
      const isShared = this.#on(node).some((halt) => halt.kind === kind && halt.isDone);
      return this.halt(owner, node, kind, () => (isShared ? Promise.resolve(null) : processes[verb](node)));
    };
    return {
      kill: halting("kill", "down"),
      stop: halting("stop", "down"),
      pause: halting("pause", "paused"),
      start: (node) => {
        this.#due.add(node);
        return this.#release(node, (halt) => halt.owner === owner);
      },
      resume: (node) => this.#release(node, (halt) => halt.owner === owner && halt.kind === "paused"),
    };
  }

  /** Halts a node by `action`, and keeps the node for `owner`. */
  halt(owner: Owner, node: NodeId, kind: Halt["kind"], action: () => Promise<Json>): Promise<Json> {
    const halt: Halt = { owner, kind, isDone: false };
    this.#halts.set(node, [...this.#on(node), halt]);
    const done = action();
    done.then(
      () => Object.assign(halt, { isDone: true }),
      () => this.#keep(node, (other) => other !== halt),
    );
    return done;
  }

  /** How a fault other than `owner` halts the node, if any does. */
  heldAgainst(owner: Owner, node: NodeId): Halt["kind"] | undefined {
    return this.#on(node).findLast((halt) => halt.owner !== owner)?.kind;
  }

  /** Runs an operation that starts every node anew, and then halts again those nodes that faults hold. */
  async despite(restart: () => Promise<Json>): Promise<Json> {
    const held = [...this.#halts.keys()].map((node) => [node, this.#on(node)] as const);
    try {
      return await restart();
    } finally {
      for (const [node, before] of held) {
        const halts = before.filter((halt) => this.#halts.get(node)?.includes(halt));
        if (halts.length === 0 || this.#processes.state(node) !== "running") continue;
        await this.#processes[halts.some(({ kind }) => kind === "down") ? "kill" : "pause"](node);
      }
    }
  }

  clear(): void {
    this.#halts.clear();
  }

  #release(node: NodeId, isEnded: (halt: Halt) => boolean): Promise<Json> {
    const processes = this.#processes;
    const wasPaused = this.#on(node).some(({ kind }) => kind === "paused");
    if (this.#keep(node, (halt) => !isEnded(halt)).length > 0) return Promise.resolve(LEFT_TO_ANOTHER_FAULT);
    if (!this.#due.delete(node)) return processes.resume(node);
    if (!wasPaused) return processes.start(node);
    // A backend may need the start before the process runs on, and its start may leave a pause in force.
    return processes
      .start(node)
      .then((started) => (processes.state(node) === "running" ? started : processes.resume(node)));
  }

  /** A node that runs has been started by the recovery or by a supervisor, so the earlier faults no longer hold it. */
  #on(node: NodeId): Halt[] {
    return this.#keep(node, ({ isDone }) => !isDone || this.#processes.state(node) !== "running");
  }

  #keep(node: NodeId, stays: (halt: Halt) => boolean): Halt[] {
    const kept = (this.#halts.get(node) ?? []).filter(stays);
    this.#halts.set(node, kept);
    return kept;
  }
}

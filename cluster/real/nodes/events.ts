/** The events of real nodes: their log lines, read as they are written, and what their clients report. */
import fs from "node:fs";
import { NewLogLines } from "../../../core/cluster/activity.ts";
import type { ClusterEvent, SystemCalls } from "../../../core/cluster.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { Tally } from "../../../core/result/livelock/tally.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { LoggedEvents } from "../../services/admin/events.ts";
import type { RealSystem } from "../../services/program.ts";
import type { RealRuntime } from "../runtime.ts";
import type { NodeLog } from "./node-log.ts";

/** The polling interval, for file systems that do not report changes. */
const POLL: Nanos = 100 * MILLISECOND;

export class NodeEvents extends LoggedEvents {
  tally = new Tally();
  readonly #runtime: RealRuntime;
  readonly #logs = new Map<NodeId, NodeLog>();
  readonly #unwatched = new Map<NodeId, NodeLog>();
  readonly #newLogLines = new NewLogLines();
  readonly #watchers: fs.FSWatcher[] = [];

  constructor(system: RealSystem, runtime: RealRuntime) {
    super(system, runtime, (...event) => runtime.traceAt(...event));
    this.#runtime = runtime;
  }

  /** A log without patterns is only polled, until a fault waits for new lines. */
  add(node: NodeId, log: NodeLog, hasPatterns: boolean): void {
    this.#logs.set(node, log);
    if (hasPatterns) this.#watch(node, log);
    else this.#unwatched.set(node, log);
    const poll = (): void => {
      this.#read(node, log);
      this.#runtime.timer(POLL, poll);
    };
    poll();
  }

  readonly activity: SystemCalls = {
    subscribe: (listener) => {
      for (const [node, log] of this.#unwatched) this.#watch(node, log);
      this.#unwatched.clear();
      this.#catchUp();
      return this.#newLogLines.subscribe(listener);
    },
  };

  #watch(node: NodeId, log: NodeLog): void {
    fs.appendFileSync(log.file, "");
    try {
      this.#watchers.push(fs.watch(log.file, { persistent: false }, () => this.#read(node, log)));
    } catch {
      // The machine has run out of file watches, so only polling is left.
    }
  }

  /** Starts the run's clock and trace. Of the boot's log lines, only the current roles are kept. */
  begin(): void {
    this.#catchUp();
    this.counts = {};
    this.tally = new Tally();
    for (const log of this.#logs.values()) log.resetTimes();
    this.#runtime.begin();
  }

  override subscribe(kinds: readonly string[], listener: (event: ClusterEvent) => void): () => void {
    this.#catchUp();
    return super.subscribe(kinds, listener);
  }

  override close(): void {
    for (const watcher of this.#watchers) watcher.close();
    // The last lines get their time, but are no events of the run any more.
    for (const log of this.#logs.values()) log.newLines(this.#runtime.clock.monotonic());
    super.close();
  }

  #catchUp(): void {
    for (const [node, log] of this.#logs) this.#read(node, log);
  }

  #read(node: NodeId, log: NodeLog): void {
    const lines = log.newLines(this.#runtime.clock.monotonic());
    for (const line of lines) this.#newLogLines.add(node, line);
    for (const line of lines) this.tally.logged(this.#runtime.clock.monotonic(), node, line);
    for (const line of lines) this.logged(node, line, log.patterns);
  }
}

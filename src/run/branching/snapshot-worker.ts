/**
 * The process that holds one snapshot. It boots a plan, saves itself after `setup`, and then runs each plan that it is
 * sent as a branch. It ends at whatever goes wrong, and the thread that has started it boots instead.
 */
import { readSync, writeSync } from "node:fs";
import { threadCpu } from "../../../cluster/cpu-time.ts";
import {
  awaitInput,
  endWithParent,
  restoreProcess,
  saveProcess,
} from "../../../cluster/simulator/linux/snapshot/rewind.ts";
import { clientFiles } from "../../../cluster/simulator/node/patches/files.ts";
import { slices } from "../../../cluster/simulator/node/scheduler.ts";
import { asTester } from "../../../cluster/simulator/node/watchdog.ts";
import { AT_CALL } from "../../../core/case.ts";
import type { Op } from "../../../core/history/op.ts";
import type { SavedPrograms, Stage } from "../../../core/place.ts";
import { type Branching, fromStart, needsOf, type Run, type Test } from "../../../core/runner/run.ts";
import { useOptimizer } from "../../../core/runtime/heap.ts";
import { Secrets } from "../../../core/secrets/secrets.ts";
import { loadProject } from "../../project/load.ts";
import { freshTest, resolveNames } from "../assemble.ts";
import { runMasked } from "../masked-run.ts";
import { type Branch, CHANNEL, decoded, encoded, HEADER, type Reply, type Trunk } from "./messages.ts";

const REHEARSALS = 3;
/** What V8 optimizes is lost with its branch, so that pays only after so many CPU-seconds. */
const LONG_BRANCH = 0.5;
/** The thread of a queue's worker outlives its campaigns, and must not hold their memory. */
const IDLE_MS = 300_000;

/** Closing a run whose programs are half restored would wait for ever. */
function end(reason: unknown): never {
  writeSync(2, `${Object(reason).message ?? reason}\n`);
  process.kill(process.pid, "SIGKILL");
  throw reason;
}

/** Runs `work` within an event of the simulation, which must not notice. */
function outside<Result>(work: () => Result): Result {
  return asTester(() => {
    try {
      return work();
    } catch (error) {
      return end(error);
    }
  });
}

/** A run from the start may reset such a file in its `setup`, and a branch would see what earlier ones have left. */
function requireSameFiles(): void {
  if (clientFiles.changed !== undefined) end(`a client has changed ${clientFiles.changed}`);
}

function read(length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  for (let at = 0; at < length; )
    at += readSync(CHANNEL, bytes, at, length - at, null) || end("the channel is closed");
  return bytes;
}

function receive<Request>(): Request {
  return decoded(read(read(HEADER).readUInt32LE()));
}

class Branches implements Branching<unknown> {
  readonly secrets = new Secrets();
  readonly #trunk: Test<unknown>;
  readonly #events: [Op, number][] = [];
  #programs: SavedPrograms | undefined;
  #began = 0;

  constructor(trunk: Test<unknown>) {
    this.#trunk = trunk;
  }

  choose(stage: Stage<unknown>): Test<unknown> {
    return outside(() => {
      requireSameFiles();
      const programs = stage.save?.() ?? end("its backend has no snapshots");
      this.#programs = programs;
      // A restore changes nothing yet, and its code is compiled for all branches.
      for (let i = 0; i < REHEARSALS; i++) programs.restore();
      useOptimizer(false);
      saveProcess();
      // Each branch begins here.
      programs.restore();
      const { plan, omissions = {}, remarks = [], skipped = 0 } = receive<Branch>();
      this.#began = threadCpu().own;
      this.#send("begun");
      return { ...this.#trunk, ...this.#trunk.variant?.(plan), omissions, remarks, skipped };
    });
  }

  record(event: Op): void {
    const used = outside(() => threadCpu().own - this.#began);
    if (used >= LONG_BRANCH && (this.#events.at(-1)?.[1] ?? 0) < LONG_BRANCH) useOptimizer(true);
    this.#events.push([event, used]);
  }

  isEnough(): boolean {
    return outside(() => {
      this.#send("round");
      return receive();
    });
  }

  finish({ history, ...run }: Run): void {
    outside(() => {
      const programs = this.#programs ?? end(`its setup did not end: ${run.result.summary}`);
      const isUnfinished = history.columns.unfinished === true;
      this.#send({ run, history: history.events, isUnfinished, secrets: this.secrets.values });
      requireSameFiles();
      // The last branch needs no restore.
      if (!awaitInput(CHANNEL, IDLE_MS)) end("it was not used");
      programs.leave();
      restoreProcess();
    });
  }

  #send(state: Reply["state"]): void {
    const bytes = encoded({
      events: this.#events.splice(0),
      cpuSeconds: threadCpu().own - this.#began,
      state,
    });
    for (let at = 0; at < bytes.length; ) at += writeSync(CHANNEL, bytes, at);
  }
}

/** Of the built-in faults, only this one listens before the load. It does nothing else until it is started. */
function listeningToCalls(test: Test<unknown>): Test<unknown> {
  const { plan, faults } = test;
  if (plan.faults.includes(AT_CALL) || plan.services === undefined || !needsOf(test).has("traffic"))
    return test;
  return { ...test, faults: [...faults, ...(test.variant?.({ ...plan, faults: [AT_CALL] }).faults ?? [])] };
}

endWithParent();
slices.haveTimeout = false;
const { sources, plan } = receive<Trunk>();
const project = await loadProject(sources);
const testOfPlan = (): Promise<Test<unknown>> => freshTest(resolveNames(plan, project));
// What V8 compiles within a branch is lost with it, so a whole run comes first.
await fromStart(await testOfPlan(), { record() {}, messages: false, isEnough: () => true });
clientFiles.changed = undefined;
const trunk = listeningToCalls(await testOfPlan());
const branches = new Branches(trunk);
await runMasked(
  trunk,
  {
    record: (event) => branches.record(event),
    isEnough: () => branches.isEnough(),
    messages: false,
    snapshots: { run: (test, sink) => fromStart(test, sink, branches) },
  },
  branches.secrets,
);
end("it did not boot");

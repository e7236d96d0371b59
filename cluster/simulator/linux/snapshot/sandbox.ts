/**
 * Saves the real half of a node's Linux programs, and puts it back. The kernel's half is in the heap, and comes back with
 * that. A process that still lives is reset in place. One that has ended is made again with its old pid, and then reset.
 */
import { SIG } from "../kernel/abi.ts";
import type { Kernel } from "../kernel/kernel.ts";
import { SYS } from "../kernel/numbers.ts";
import { theHost } from "../supervisor/host.ts";
import type { Sandbox } from "../supervisor/sandbox.ts";
import { readText, refuse } from "./calls.ts";
import { SavedDescriptors } from "./descriptors.ts";
import { SavedFiles } from "./files.ts";
import { SavedNamespaces } from "./namespaces.ts";
import { SavedProcess, SavedZombie } from "./process.ts";
import { processesBelow, type RealProcess } from "./processes.ts";

const [WNOHANG, ANY_KIND] = [1, 0x4000_0000];

/** All its methods throw MachineError for what cannot be restored. The sandbox is then of no more use. */
export class SavedSandbox {
  readonly #sandbox: Sandbox;
  readonly #kernel: Kernel;
  /** By pid, parents first. */
  readonly #processes = new Map<number, SavedProcess>();
  readonly #zombies: SavedZombie[] = [];
  readonly #descriptors: SavedDescriptors;
  readonly #namespaces: SavedNamespaces;
  readonly #files: SavedFiles;

  /** No thread of the `kernel` may be within a call. */
  constructor(sandbox: Sandbox, kernel: Kernel) {
    this.#sandbox = sandbox;
    this.#kernel = kernel;
    // Holding its socket would keep the name from a program that starts again, unless Linux has chosen the name.
    if (/ @(?![\da-f]{5}$)/m.test(readText(`${sandbox.first.proc}/net/unix`)))
      refuse("a socket with an abstract name");
    this.#descriptors = new SavedDescriptors(sandbox);
    const seen = new Set<string>();
    for (const [pid, real] of processesBelow(sandbox.first.pid)) {
      const process = [...kernel.processes].find((each) => each.pid === pid);
      if (process === undefined) this.#zombies.push(new SavedZombie(real));
      else {
        const saved = new SavedProcess(process, real, this.#processes.get(real.parent), seen);
        this.#processes.set(pid, saved);
        this.#descriptors.add(saved.task, pid);
      }
    }
    const areas = [...this.#processes.values()].flatMap(({ memory }) => memory.areas);
    const mapped = areas.flatMap(({ isShared, path }) => (isShared ? path : []));
    this.#files = new SavedFiles(sandbox, mapped);
    this.#namespaces = new SavedNamespaces(sandbox);
  }

  /** To be called whenever the heap is that of the snapshot, and so also for the first branch. */
  restore(): void {
    const survivors = this.#endOthers();
    const { storage } = this.#kernel.computer;
    storage.renumber = this.#files.restore();
    this.#descriptors.restoreHeld();
    const moved = new Map<string, string>();
    this.#namespaces.restore((choose) => {
      for (const [pid, saved] of this.#processes) {
        const parent = this.#processes.get(saved.real.parent);
        saved.reset(survivors.get(pid) ?? saved.remake(this.#sandbox, parent, choose), choose, moved);
        this.#descriptors.restore(saved.task, pid);
      }
      for (const zombie of this.#zombies)
        zombie.remake(this.#processes.get(zombie.real.parent)?.task ?? this.#sandbox.first, choose);
    });
    for (const saved of this.#processes.values()) saved.resetSignals();
    const mapped = [...storage.mapped];
    storage.mapped.clear();
    for (const [file, open] of mapped) storage.mapped.set(moved.get(file) ?? file, open);
    this.#kernel.futexes.forgetPlaces();
  }

  /** Removes the processes that cannot be reset, and returns the rest. */
  #endOthers(): Map<number, RealProcess> {
    const { call } = theHost();
    const { first } = this.#sandbox;
    const survivors = new Map<number, RealProcess>();
    const reapers = [first];
    for (const [pid, now] of processesBelow(first.pid)) {
      const saved = this.#processes.get(pid);
      if (saved?.isAliveAs(now) && (now.parent === 1 || survivors.has(now.parent))) {
        survivors.set(pid, now);
        saved.task.adopt(now.outer, now.outer);
        reapers.push(saved.task);
        continue;
      }
      call(SYS.kill, now.outer, SIG.SIGKILL);
      // Linux reports the end of the first thread only after all others.
      for (const { outer } of now.threads.values())
        if (outer !== now.outer) call(SYS.wait4, outer, 0, ANY_KIND);
      call(SYS.wait4, now.outer, 0, ANY_KIND);
    }
    for (const task of reapers) while (task.perform(SYS.wait4, [-1, 0, ANY_KIND | WNOHANG]) > 0);
    return survivors;
  }
}

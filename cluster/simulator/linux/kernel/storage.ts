/** A node's own files, which Linux keeps in memory. They outlive the node's incarnations. */
import fs from "node:fs";
import { dirname } from "node:path";
import type { SimulatedDisk } from "../../files/disk.ts";
import { type Image, make, permitted } from "./disk/copying.ts";
import { type Layout, Mirror, type Vnode } from "./disk/mirror.ts";
import { resolved, statOf } from "./disk/paths.ts";
import { FIRST_TIMES, type Times } from "./disk/times.ts";
import type { OpenFile } from "./disk/writes.ts";
import { DISK, type Machine } from "./machine.ts";

export const SHARED_MEMORY = "/dev/shm";

export class Storage {
  /** The real device number of the node's disk. */
  readonly device: number;
  readonly mirror: Mirror;
  /** Of the files that programs have changed, by their real device and inode numbers. */
  readonly times = new Map<string, Times>();
  /** The files that have a shared mapping, as `mappingAt` identifies them, each with the description last mapped. */
  readonly mapped = new Map<string, OpenFile>();
  /** Paths that are known to have no symbolic link. Whatever may put one in a new place clears it. */
  readonly plainPaths = new Set<string>();
  /** Whether a program has made a named pipe. */
  hasPipes = false;
  readonly #root: string;
  readonly #madeAt: bigint;
  readonly #inodes = new Map<string, number>();
  readonly #guarded: (body: () => void) => void;
  #restore: ReturnType<Mirror["beforePowerLoss"]> | undefined;

  /** `abort` gets the errors within faults, which the nemesis would only note. */
  constructor(machine: Machine, disk: SimulatedDisk, layout: Layout, abort: (error: unknown) => void) {
    this.#root = machine.root;
    const { dev, ctimeNs } = fs.statSync(machine.root + DISK, { bigint: true });
    this.device = Number(dev);
    this.#madeAt = ctimeNs;
    this.#guarded = (body) => {
      try {
        body();
      } catch (error) {
        abort(error);
      }
    };
    disk.wipe();
    this.mirror = new Mirror(machine, disk, layout);
    disk.copy = {
      catchUp: () => this.#guarded(() => this.mirror.inodes()),
      beforePowerLoss: () =>
        this.#guarded(() => {
          this.#restore = this.mirror.beforePowerLoss();
        }),
      rot: (part, corrupt) => this.#guarded(() => this.mirror.rot(part, corrupt)),
    };
  }

  /** Shows what a power loss has left. No program may be running. */
  restart(): void {
    this.mapped.clear();
    this.plainPaths.clear();
    this.#guarded(() => {
      this.#restore?.((path, { times }) => times?.copy(this.timesAt(path)));
      const memory = this.#root + SHARED_MEMORY;
      if (resolved(this.#root, SHARED_MEMORY) !== SHARED_MEMORY || !statOf(memory)) return;
      for (const name of fs.readdirSync(memory))
        fs.rmSync(`${memory}/${name}`, { recursive: true, force: true });
    });
    this.#restore = undefined;
  }

  /** Undoes a change of a file's mode. */
  restoreMode(node: Vnode, mode: number): void {
    node.mode = mode;
    const isGone = node.inode.links === 0 && node.inode.key !== "";
    if (!isGone) this.#guarded(() => fs.chmodSync(this.#root + this.mirror.pathOf(node), mode));
  }

  /** Whether a real time lies before the node was made. */
  predates(seconds: number, nanoseconds: number): boolean {
    return BigInt(seconds) * 1_000_000_000n + BigInt(nanoseconds) < this.#madeAt;
  }

  /** Makes the node's directory with these files, and then the `images`. No program may have run. */
  install(files: { readonly [path: string]: string }, images: Iterable<readonly [string, Image]> = []): void {
    const root = this.#root;
    const { directory } = this.mirror.layout;
    if (!statOf(root + directory)) fs.mkdirSync(root + directory, 0o700);
    for (const [path, text] of Object.entries(files)) {
      const file = root + resolved(root, `${directory}/${path}`, false);
      fs.mkdirSync(dirname(file), { recursive: true });
      if (statOf(file)) fs.unlinkSync(file);
      fs.writeFileSync(file, text);
    }
    for (const [path, image] of images) permitted([root + dirname(path)], () => make(root + path, image));
  }

  /** `path` has no links. */
  timesAt(path: string): Times {
    return this.timesOf(statOf(this.#root + path));
  }

  timesOf(stats: fs.Stats | undefined): Times {
    const identity = `${stats?.dev} ${stats?.ino}`;
    if (!this.times.has(identity)) this.times.set(identity, Buffer.from(FIRST_TIMES));
    return this.times.get(identity) as Times;
  }

  /** Real numbers outside the disk differ between runs, so files are numbered as they are seen. Takes a `struct stat`. */
  inodeOf(stat: Buffer): number {
    const identity = stat.toString("hex", 0, 16);
    if (!this.#inodes.has(identity)) this.#inodes.set(identity, this.#inodes.size + 2);
    return this.#inodes.get(identity) as number;
  }
}

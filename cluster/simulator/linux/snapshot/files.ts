/**
 * The files that a sandbox may write: its file systems in memory, and the upper layers of its overlays. Programs see
 * simulated times, so the real times of each file are free to be a mark, which any write or mapping of it changes.
 */
import fs from "node:fs";
import { join } from "node:path";
import { namesIn } from "../../../files.ts";
import { text } from "../kernel/abi.ts";
import { statOf } from "../kernel/disk/paths.ts";
import { DISK } from "../kernel/machine.ts";
import { SYS } from "../kernel/numbers.ts";
import type { Renumbering } from "../kernel/storage.ts";
import { must, theHost } from "../supervisor/host.ts";
import { LAYERS } from "../supervisor/root.ts";
import type { Sandbox } from "../supervisor/sandbox.ts";
import { readText, refuse } from "./calls.ts";
import { SavedContents } from "./contents.ts";

const SPARE_NAME = ".faultline-snapshot";

/** The host's paths of one file. */
interface Paths {
  /** As programs see it. All changes go through here. */
  readonly file: string;
  /** In the layer that is written. Outside an overlay, it is `file`. */
  readonly upper: string;
  readonly lower: string | undefined;
}

interface Entry extends Paths {
  /** Undefined if it hides a file of the lower layer. */
  readonly stats: fs.Stats | undefined;
  readonly upperInode: number;
  /** In seconds. */
  readonly mark: number;
  /** Those in the upper layer of a directory, as it lists them. */
  readonly names: ReadonlySet<string>;
  readonly children: readonly Entry[];
  readonly contents: SavedContents | undefined;
  readonly target: string | undefined;
}

export class SavedFiles {
  readonly #sandbox: Sandbox;
  readonly #mounts: string;
  readonly #trees: Entry[] = [];
  /** The files that are mapped at the snapshot, and so can change without losing their marks. */
  readonly #mapped: ReadonlySet<string>;
  /** The inode number that the next file on the disk gets in a run from the start. */
  readonly #next: fs.Stats;
  #count = 0;

  /** `mapped` are paths within the sandbox. */
  constructor(sandbox: Sandbox, mapped: readonly string[]) {
    const { root, first } = sandbox;
    this.#sandbox = sandbox;
    this.#mounts = readText(`${first.proc}/mountinfo`);
    this.#mapped = new Set(mapped.map((path) => identityOf(statOf(root + path))));
    this.#next = this.#useNumber();
    const mounts = mountsIn(this.#mounts);
    const layers = namesIn(root + LAYERS)
      .sort((a, b) => Number(a) - Number(b))
      .map((name) => `${root}${LAYERS}/${name}`);
    const uppers = new Map(layers.map((layer) => [fs.readlinkSync(`${layer}/lower`), `${layer}/upper`]));
    const skipped = new Set([...mounts.keys(), LAYERS].map((path) => root + path));
    for (const [path, isMemory] of mounts) {
      const [file, upper] = [root + path, uppers.get(path)];
      if (isMemory) this.#trees.push(this.#save({ file, upper: file, lower: undefined }, skipped));
      else if (isMemory === false && upper)
        this.#trees.push(this.#save({ file, upper, lower: path }, skipped));
    }
  }

  /** No process may run. Returns the inode numbers that programs must see. */
  restore(): Renumbering {
    if (readText(`${this.#sandbox.first.proc}/mountinfo`) !== this.#mounts) refuse("a moved mount");
    const remade = new Map<string, number>();
    for (const tree of this.#trees) this.#restore(tree, remade);
    const { dev, ino: last } = this.#useNumber();
    const shift = last + 1 - this.#next.ino;
    return (device, inode) =>
      remade.get(`${device} ${inode}`) ?? (device === dev && inode > last ? inode - shift : inode);
  }

  /** The disk counts its inode numbers upwards. */
  #useNumber(): fs.Stats {
    const file = `${this.#sandbox.root}${DISK}/${SPARE_NAME}`;
    fs.writeFileSync(file, "", { flag: "wx" });
    const stats = fs.lstatSync(file);
    fs.unlinkSync(file);
    return stats;
  }

  #save(paths: Paths, skipped: ReadonlySet<string>): Entry {
    const { file, upper } = paths;
    const stats = statOf(file);
    const names = stats?.isDirectory() ? listed(upper) : [];
    const inner = names.map((name) => below(paths, name)).filter((each) => !skipped.has(each.file));
    const entry = {
      ...paths,
      stats,
      upperInode: fs.lstatSync(upper).ino,
      mark: ++this.#count,
      names: new Set(names),
      children: inner.map((each) => this.#save(each, skipped)),
      contents: stats?.isFile() ? new SavedContents(this.#sandbox, file) : undefined,
      target: stats?.isSymbolicLink() ? fs.readlinkSync(file) : undefined,
    };
    if (stats) fs.lutimesSync(file, entry.mark, entry.mark);
    return entry;
  }

  #restore(entry: Entry, remade: Map<string, number>): void {
    const { file, stats, contents, mark } = entry;
    let now = statOf(file);
    if (now && !canBecome(now, entry)) now = void fs.rmSync(file, { recursive: true });
    if (stats === undefined) return;
    const isWritten = (): boolean => now?.mtimeMs !== 1_000 * mark;
    if (now === undefined) make(entry, stats);
    if (now?.mode !== stats.mode && entry.target === undefined) fs.chmodSync(file, stats.mode);
    if (stats.isDirectory()) {
      // A file that is copied up leaves the times of its directory alone.
      if (isWritten() || entry.lower !== undefined) discardNew(entry);
      for (const child of entry.children) this.#restore(child, remade);
      now = fs.lstatSync(file);
      if (isWritten()) resetOrder(entry);
    } else if (now && isWritten()) contents?.write(file);
    const isUsed = contents && (now?.atimeMs !== 1_000 * mark || this.#mapped.has(identityOf(stats)));
    if (isUsed && !isWritten()) contents.restore(file);
    if (isUsed || isWritten()) fs.lutimesSync(file, mark, mark);
    now ??= fs.lstatSync(file);
    if (now.ino !== stats.ino) remade.set(identityOf(now), stats.ino);
  }
}

function identityOf(stats: fs.Stats | undefined): string {
  return `${stats?.dev} ${stats?.ino}`;
}

/** By path, outermost first: true for memory that the sandbox has mounted, false for its overlays, and else undefined. */
function mountsIn(mountinfo: string): Map<string, boolean | undefined> {
  const lines = Array.from(mountinfo.matchAll(/^\S+ \S+ \S+ (\S+) (\S+) (r.).* - (\S+ \S+)/gm));
  const mounts = lines.map(([, top, point = "", access, source = ""]) => {
    const path = point.replace(/\\(\d{3})/g, (_, code) => String.fromCharCode(Number(`0o${code}`)));
    const isOwn = top === "/" && access === "rw";
    return [
      path,
      isOwn ? { tmpfs: true, overlay: false }[source.split(" ")[0] as string] : undefined,
    ] as const;
  });
  return new Map(mounts.sort(([a], [b]) => a.length - b.length));
}

function below({ file, upper, lower }: Paths, name: string): Paths {
  return { file: join(file, name), upper: join(upper, name), lower: lower && join(lower, name) };
}

/** In the order of `getdents`. */
function listed(directory: string): string[] {
  const [opened, names] = [fs.opendirSync(directory), [] as string[]];
  for (let entry = opened.readSync(); entry; entry = opened.readSync()) names.push(entry.name);
  opened.closeSync();
  return names;
}

/** Whether the file that is there can be changed into the saved one. */
function canBecome(now: fs.Stats, { file, stats, target }: Entry): boolean {
  if (stats === undefined || (now.mode ^ stats.mode) & fs.constants.S_IFMT) return false;
  if (stats.isDirectory()) return true;
  if (target !== undefined) return fs.readlinkSync(file) === target;
  return stats.nlink > 1 ? now.ino === stats.ino : now.nlink === 1;
}

function make({ file, contents, target }: Entry, stats: fs.Stats): void {
  if (stats.isDirectory()) fs.mkdirSync(file);
  else if (stats.nlink > 1) refuse("a hard link");
  else if (contents) contents.write(file);
  else if (target !== undefined) fs.symlinkSync(target, file);
  else must("mknod", theHost().call(SYS.mknod, text(file), stats.mode));
}

function discardNew(entry: Entry): void {
  const { upper, lower, names, upperInode } = entry;
  // A directory that was removed and made again hides the one below.
  if (lower && statOf(lower) && fs.lstatSync(upper).ino !== upperInode) refuse(`the directory ${lower}`);
  for (const name of fs.readdirSync(upper)) if (!names.has(name)) discard(below(entry, name));
}

/** A file that was copied up cannot be sent down again. A directory may stay, as long as it shows the same. */
function discard(paths: Paths): void {
  const { file, upper, lower } = paths;
  const hidden = lower === undefined ? undefined : statOf(lower);
  if (lower === undefined || hidden === undefined) {
    fs.rmSync(file, { recursive: true });
    return;
  }
  if (!hidden.isDirectory() || statOf(file)?.mode !== hidden.mode) refuse(`a change of ${lower}`);
  for (const name of fs.readdirSync(upper)) discard(below(paths, name));
  if (fs.readdirSync(file).length !== fs.readdirSync(lower).length) refuse(`the directory ${lower}`);
}

/** A directory in memory lists its files by when they got their names: the newest first or last, depending on Linux. */
function resetOrder({ file, upper, names, children }: Entry): void {
  const isInOrder = (): boolean => listed(upper).join("/") === [...names].join("/");
  const spare = join(file, SPARE_NAME);
  for (const order of [children.toReversed(), children]) {
    if (isInOrder()) return;
    for (const child of order.filter(({ stats }) => stats)) {
      fs.renameSync(child.file, spare);
      fs.renameSync(spare, child.file);
    }
  }
  if (!isInOrder()) refuse("the order of a directory");
}

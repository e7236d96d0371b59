/** The memory of one Linux process: its mappings, the pages that only it has, and the shared memory that has no file. */
import fs from "node:fs";
import { PAGE } from "../kernel/abi.ts";
import type { Task } from "../kernel/machine.ts";
import { SYS } from "../kernel/numbers.ts";
import { SHARED, theHost } from "../supervisor/host.ts";
import type { Tracee } from "../supervisor/tracee.ts";
import { inject, opened, overlay, readText, refuse, type Span } from "./calls.ts";
import { ownPages, trackWrites } from "./pages.ts";

const [READ, WRITE, EXECUTE] = [1, 2, 4];
const [MAP_SHARED, MAP_PRIVATE, MAP_FIXED, MAP_ANONYMOUS, MAP_NORESERVE] = [1, 2, 0x10, 0x20, 0x4000];
const [MADV_DONTNEED, MADV_REMOVE, SHM_REMAP] = [4, 9, 0o4_0000];

export interface Area extends Span {
  readonly protection: number;
  readonly isShared: boolean;
  /** Device and inode, as `mappingAt` has them; undefined for private memory without a file. */
  readonly file: string | undefined;
  readonly path: string;
  /** The offset in the file minus the address. */
  readonly shift: number;
}

interface Pages extends Span {
  readonly bytes: Buffer;
}

export class SavedMemory {
  readonly areas: readonly Area[];
  readonly #task: Task;
  readonly #maps: string;
  readonly #brk: number;
  readonly #pages: (Pages & { readonly isWritable: boolean })[] = [];
  readonly #shared: (readonly [Area, readonly Pages[]])[] = [];

  /** A piece of shared memory is saved with the first process that has it. `seen` has those of earlier ones. */
  constructor(task: Tracee, seen: Set<string>) {
    this.#task = task;
    this.#brk = inject(task, "brk", 0);
    this.#maps = mapsOf(task);
    this.areas = areasIn(this.#maps);
    trackWrites(
      task,
      this.areas.filter(({ isShared, protection }) => !isShared && protection !== 0),
    );
    overlay(this.areas, ownPages(task), (stretch, area, run) => {
      if (area && run)
        this.#pages.push({ ...pagesAt(task, stretch), isWritable: (area.protection & WRITE) > 0 });
    });
    for (const area of this.areas.filter(isNameless)) {
      const piece = `${area.file} ${area.start + area.shift} ${area.end - area.start}`;
      if (seen.has(piece) || !(area.protection & WRITE)) continue;
      seen.add(piece);
      // A page in the swap space would pass for a hole.
      if (/^Swap: +[1-9]/m.test(readText(`${task.proc}/smaps_rollup`))) refuse("memory that is swapped out");
      this.#shared.push([area, residentPages(task, area).map((run) => pagesAt(task, run))]);
    }
  }

  /** `moved` gets the present identity of each shared file, by its saved one. Its parent was restored before. */
  restore(moved: Map<string, string>): void {
    const task = this.#task;
    inject(task, "brk", this.#brk);
    const stack = this.areas.find(({ path }) => path === "[stack]");
    if (stack) growStack(task, stack.start);
    const maps = mapsOf(task);
    const isRemapped = maps !== this.#maps;
    if (isRemapped) overlay(this.areas, areasIn(maps), (stretch, was, is) => this.#remap(stretch, was, is));
    overlay(this.#pages, ownPages(task), ({ start, end }, was, is) => {
      if (!was) inject(task, "madvise", start, end - start, MADV_DONTNEED);
      if (!was || is?.isClean) return;
      const pages = { start, end, bytes: was.bytes.subarray(start - was.start, end - was.start) };
      // Pages that cannot be written seldom change, and may still be shared with the parent.
      if (was.isWritable || !pagesAt(task, pages).bytes.equals(pages.bytes)) put(task, pages);
    });
    for (const [area, saved] of this.#shared) {
      overlay(saved, residentPages(task, area), ({ start, end }, was) => {
        if (!was) inject(task, "madvise", start, end - start, MADV_REMOVE);
      });
      for (const pages of saved) put(task, pages);
    }
    const shared = this.areas.filter(({ isShared }) => isShared);
    overlay(shared, isRemapped ? areasIn(mapsOf(task)) : shared, (_, was, is) => {
      if (was?.file === undefined) return;
      if (is?.file === undefined || is.file !== (moved.get(was.file) ?? is.file)) refuse("shared memory");
      moved.set(was.file, is.file);
    });
  }

  #remap({ start, end }: Span, was: Area | undefined, is: Area | undefined): void {
    const [task, length] = [this.#task, end - start];
    if (was === undefined) {
      if (is?.path !== "[stack]") inject(task, "munmap", start, length);
    } else if (is && isSame(was, is)) {
      if (was.protection !== is.protection) inject(task, "mprotect", start, length, was.protection);
    } else if (was.path.startsWith("/SYSV")) {
      inject(task, "shmat", Number(was.file?.split(" ")[1]), was.start, SHM_REMAP);
    } else {
      const flags = MAP_FIXED | MAP_NORESERVE | (was.isShared ? MAP_SHARED : MAP_PRIVATE);
      if (was.file === undefined || was.path.startsWith("/dev/zero"))
        return void inject(task, "mmap", start, length, was.protection, flags | MAP_ANONYMOUS, -1);
      const isWritten = was.isShared && was.protection & WRITE;
      const fd = inject(task, "open", was.path, isWritten ? fs.constants.O_RDWR : fs.constants.O_RDONLY);
      inject(task, "mmap", start, length, was.protection, flags, fd, was.shift + start);
      inject(task, "close", fd);
    }
  }
}

/** Whether it is shared memory that no saved file stands for. The supervisor's own is set anew for each stop. */
function isNameless({ isShared, path, start }: Area): boolean {
  return isShared && path.endsWith(" (deleted)") && start !== SHARED.address;
}

function isSame(was: Area, is: Area): boolean {
  if (was.file === undefined || is.file === undefined) return was.file === is.file;
  return was.path === is.path && was.shift === is.shift && was.isShared === is.isShared;
}

function mapsOf({ proc }: Task): string {
  return readText(`${proc}/maps`);
}

function areasIn(maps: string): Area[] {
  const lines = maps.matchAll(/^(\w{1,12})-(\w+) (\S+) (\w+) (\S+ \d+) *(.*)$/gm);
  return Array.from(lines, ([, from, to, rights = "", offset, file, path = ""]) => {
    const start = Number(`0x${from}`);
    const has = (letter: string): number => Number(rights.includes(letter));
    return {
      start,
      end: Number(`0x${to}`),
      protection: READ * has("r") + WRITE * has("w") + EXECUTE * has("x"),
      isShared: has("s") > 0,
      file: path.startsWith("/") ? file : undefined,
      path,
      shift: Number(`0x${offset}`) - start,
    };
  });
}

/** The pages of shared memory that are no holes. */
function residentPages(task: Task, { start, end }: Span): Span[] {
  const pages = Buffer.alloc((end - start) / PAGE + 1);
  inject(task, "mincore", start, end - start, pages);
  const runs: Span[] = [];
  for (let from = pages.indexOf(1); from >= 0; ) {
    const to = pages.indexOf(0, from);
    runs.push({ start: start + PAGE * from, end: start + PAGE * to });
    from = pages.indexOf(1, to);
  }
  return runs;
}

/** Only the process's own access makes its stack grow. */
function growStack(task: Task, to: number): void {
  inject(task, "getcpu", to);
}

// `mem` is slower, but also reaches the pages that the process may not read or write.

function pagesAt(task: Task, { start, end }: Span): Pages {
  const bytes = Buffer.allocUnsafeSlow(end - start);
  if (task.read(start, bytes) < bytes.length) transfer(task, SYS.pread64, { start, end, bytes });
  return { start, end, bytes };
}

function put(task: Task, pages: Pages): void {
  if (task.write(pages.start, pages.bytes) < pages.bytes.length) transfer(task, SYS.pwrite64, pages);
}

function transfer({ proc }: Task, number: number, { start, bytes }: Pages): void {
  const done = opened(`${proc}/mem`, "r+", (fd) => theHost().call(number, fd, bytes, bytes.length, start));
  if (done < bytes.length) refuse("a part of the memory");
}

/** A disk that the kernel asks, and that does to its files what the tester wants. All of it is in memory. */
import { constants } from "node:os";
import type { Nanos } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { PAGE } from "../disk/contents.ts";
import { callerOf, type DiskLoss, Drive, type SyncCaller } from "../disk/drive.ts";
import { Inode } from "../disk/inode.ts";
import type { Metadata } from "../disk/journal.ts";
import { drawSyncLatency, USUAL_STALLS } from "../disk/latency.ts";
import { nameIn } from "../disk/names.ts";
import { INSTALLED } from "./mounts.ts";
import {
  attributes,
  DIRECTORY,
  entry,
  greeting,
  type Handle,
  type Name,
  names,
  opened,
  type Request,
  ROOT,
  room,
  type Stat,
  typeOf,
  written,
} from "./protocol.ts";

const { EEXIST, EIO, ENOENT, ENOSPC, ENOSYS, ENOTEMPTY } = constants.errno;

export interface FileSystemOptions {
  /** Mean time of a sync. */
  readonly syncLatency: Nanos;
  readonly isSteady?: boolean | undefined;
  /** Whether it has the journal of ext4. Otherwise a name is durable only once its directory is synced. */
  readonly journal: boolean;
  readonly random: Random;
  /** Milliseconds since 1970. */
  now(): number;
}

export interface Answer {
  /** The number of an error; 0 for none. */
  readonly error: number;
  readonly body?: Uint8Array;
  /** How long the disk takes. */
  readonly after?: Nanos;
  /** What has to be done then, before the answer is given. */
  readonly effect?: () => void;
}

/** What the kernel knows, and how many of our answers it has to take back until it does not. */
interface Known {
  readonly item: Inode;
  lookups: number;
}

type Attributes = { -readonly [field in Exclude<keyof Stat, "size" | "links">]: Stat[field] } & {
  /** What a symbolic link points to. It is as durable as the link's name. */
  readonly target?: string | undefined;
};

export class FileSystem extends Drive {
  readonly #options: FileSystemOptions;
  readonly #known = new Map<Handle, Known>();
  readonly #attributes = new WeakMap<Inode, Attributes>();
  /** The ranges for which fallocate has reserved room, so that a full disk does not refuse their writes. */
  readonly #reserved = new WeakMap<Inode, readonly (readonly [from: number, until: number])[]>();
  #lastHandle = ROOT;
  readonly #open = new Map<Handle, SyncCaller>();
  /** By open file, its synchronous writes whose sync is yet to come. Linux sends one after each, which must not wait again. */
  readonly #awaitedSyncs = new Map<Handle, number>();
  #lastOpened = 0;
  /** Directories are read piece by piece, and shall not change meanwhile. */
  readonly #lists = new WeakMap<Inode, readonly Name[]>();

  constructor(options: FileSystemOptions) {
    super(options.random, () => options.now() * MILLISECOND);
    if (options.journal) this.useJournal();
    this.#options = options;
    const root = new Inode("", "");
    this.#attributes.set(root, {
      node: ROOT,
      mode: DIRECTORY | 0o755,
      uid: 0,
      gid: 0,
      modified: options.now(),
    });
    this.#introduce(root);
  }

  powerOff(): DiskLoss {
    return this.losePower();
  }

  attributesOf(item: Inode): Attributes {
    return this.#attributes.get(item) as Attributes;
  }

  protected override isSpared(item: Inode): boolean {
    return this.attributesOf(item).modified === INSTALLED.getTime();
  }

  /** A file has none. */
  entries(item: Inode): (readonly [name: string, item: Inode])[] {
    const found = item.key === undefined ? [] : this.names.list(item.key);
    return found.map((name) => [name, this.names.get(nameIn(item, name)) as Inode]);
  }

  /** Undefined for what is not answered. */
  handle(request: Request): Answer | undefined {
    if (request.kind === "forget") {
      for (const [node, times] of request.forgotten) this.#forget(node, times);
      return undefined;
    }
    if (request.kind === "init") return answer(greeting(request.minor));
    if (request.kind === "close") {
      if (request.file !== undefined)
        for (const each of [this.#open, this.#awaitedSyncs]) each.delete(request.file);
      return answer();
    }
    if (request.kind === "unknown") return refusal(ENOSYS);
    if (request.kind === "refused") return refusal(request.error);
    if (request.kind === "constant") return { ...answer(request.body), error: request.error };
    const item = this.#known.get(request.node)?.item;
    if (item === undefined) return refusal(ENOENT);
    return item.key !== undefined
      ? this.#answerOfDirectory(item, request)
      : this.#answerOfFile(item, request);
  }

  #answerOfDirectory(directory: Inode, request: Request): Answer {
    switch (request.kind) {
      case "lookup": {
        const item = this.names.get(nameIn(directory, request.name));
        return item === undefined ? refusal(ENOENT) : answer(entry(this.#introduce(item)));
      }
      case "make":
        return this.#make(nameIn(directory, request.name), request);
      case "link":
        return this.#link(nameIn(directory, request.name), request.source);
      case "remove": {
        const item = this.names.get(nameIn(directory, request.name));
        if (item === undefined) return refusal(ENOENT);
        if (this.entries(item).length > 0) return refusal(ENOTEMPTY);
        return this.#change(item, nameIn(directory, request.name), undefined);
      }
      case "rename": {
        const item = this.names.get(nameIn(directory, request.name));
        const target = this.#known.get(request.newNode)?.item;
        if (item === undefined || target?.key === undefined) return refusal(ENOENT);
        const replaced = this.names.get(nameIn(target, request.newName));
        if (replaced !== undefined && request.exclusive) return refusal(EEXIST);
        if (replaced !== undefined && this.entries(replaced).length > 0) return refusal(ENOTEMPTY);
        return this.#change(item, nameIn(directory, request.name), nameIn(target, request.newName));
      }
      case "list":
        return answer(names(this.#list(directory, request.offset), request.offset, request.length));
      default:
        return this.#answerOfAny(directory, request);
    }
  }

  #answerOfFile(file: Inode, request: Request): Answer {
    if (request.kind === "read")
      return !this.isSpared(file) && this.faults.fails()
        ? refusal(EIO)
        : answer(file.read(request.offset, request.length));
    if (request.kind === "readlink") return answer(Buffer.from(this.attributesOf(file).target ?? ""));
    if (request.kind === "allocate") return this.#allocate(file, request);
    if (request.kind !== "write") return this.#answerOfAny(file, request);
    const { offset, bytes: given, waitsFor, isDirect, isWriteBack } = request;
    const grows = this.#needsRoom(file, offset, given.length);
    const short =
      grows && !isDirect && !isWriteBack ? this.shortWrite(file, offset, given.length) : undefined;
    if (grows && short === undefined && this.faults.isFull()) return refusal(ENOSPC);
    const bytes = given.subarray(0, short);
    if (this.faults.fails()) return refusal(EIO);
    file.write(offset, bytes);
    this.journal?.touch(file);
    this.attributesOf(file).modified = this.#options.now();
    const body = written(bytes.length);
    if (waitsFor === undefined) return { ...answer(body), after: isDirect ? this.faults.slowness() : 0 };
    const synced = this.#sync(file, request.file, waitsFor);
    if (synced.error !== 0) return synced;
    this.#awaitedSyncs.set(request.file, (this.#awaitedSyncs.get(request.file) ?? 0) + 1);
    return { ...synced, body };
  }

  #answerOfAny(item: Inode, request: Request): Answer {
    switch (request.kind) {
      case "getattr":
        return answer(attributes(this.#stat(item)));
      case "setattr": {
        const { size, mode, uid, gid, modified = this.#options.now() } = request;
        if (size !== undefined && item.key === undefined) {
          if (this.faults.fails()) return refusal(EIO);
          if (size < item.size)
            this.#reserved.set(
              item,
              (this.#reserved.get(item) ?? []).map(([from, until]) => [from, Math.min(until, size)]),
            );
          item.truncate(size);
        }
        const own = this.attributesOf(item);
        const before = mode === undefined ? { modified: own.modified } : { mode: own.mode };
        if ((size ?? uid ?? gid) === undefined) this.changeAttributes(item, () => Object.assign(own, before));
        else this.journal?.touch(item);
        if (mode !== undefined) own.mode = typeOf(own.mode) | (mode & 0o7777);
        own.uid = uid ?? own.uid;
        own.gid = gid ?? own.gid;
        if (size !== undefined || (mode ?? uid ?? gid) === undefined) own.modified = modified;
        return answer(attributes(this.#stat(item)));
      }
      case "open":
        return !this.isSpared(item) && this.faults.fails() ? refusal(EIO) : answer(this.#opened(item));
      case "sync": {
        const awaited = this.#awaitedSyncs.get(request.file) ?? 0;
        const synced = this.#sync(item, request.file, request.waitsFor);
        if (awaited === 0) return synced;
        this.#awaitedSyncs.set(request.file, awaited - 1);
        return { ...synced, after: 0 };
      }
      case "statfs":
        return answer(room());
      default:
        return refusal(ENOSYS);
    }
  }

  #make(place: string, { mode, uid, gid, open, target }: Extract<Request, { kind: "make" }>): Answer {
    if (this.names.get(place) !== undefined) return refusal(EEXIST);
    if (this.faults.fails()) return refusal(EIO);
    if (this.faults.isFull()) return refusal(ENOSPC);
    const item = typeOf(mode) === DIRECTORY ? this.names.newDirectory() : new Inode(place);
    this.#attributes.set(item, {
      node: ++this.#lastHandle,
      mode,
      uid,
      gid,
      modified: this.#options.now(),
      target,
    });
    this.names.changeInOrder(undefined, place, item);
    const made = entry(this.#introduce(item));
    return answer(open ? Buffer.concat([made, this.#opened(item)]) : made);
  }

  #link(place: string, source: Handle): Answer {
    const item = this.#known.get(source)?.item;
    if (item === undefined) return refusal(ENOENT);
    if (this.names.get(place) !== undefined) return refusal(EEXIST);
    if (this.faults.fails()) return refusal(EIO);
    if (this.faults.isFull()) return refusal(ENOSPC);
    this.names.changeInOrder(undefined, place, item);
    return answer(entry(this.#introduce(item)));
  }

  #allocate(
    file: Inode,
    { offset, length, keepsSize, clears }: Extract<Request, { kind: "allocate" }>,
  ): Answer {
    const end = offset + length;
    const isHole = clears && keepsSize;
    if (!isHole && this.#needsRoom(file, offset, length) && this.faults.isFull()) return refusal(ENOSPC);
    if (this.faults.fails()) return refusal(EIO);
    for (const page of clears ? [...file.pages()] : []) {
      const [from, until] = [Math.max(page, offset), Math.min(page + PAGE, end, file.size)];
      if (from < until) file.write(from, new Uint8Array(until - from));
    }
    if (!keepsSize && end > file.size) file.truncate(end);
    if (!isHole) this.#reserved.set(file, [...(this.#reserved.get(file) ?? []), [offset, end]]);
    this.journal?.touch(file);
    return answer();
  }

  /** Whether a write needs room that the file neither has nor has reserved. */
  #needsRoom(file: Inode, offset: number, length: number): boolean {
    let covered = offset;
    for (const [from, until] of this.#reserved.get(file) ?? [])
      if (from <= covered) covered = Math.max(covered, until);
    return covered < offset + length && file.grows(covered, offset + length - covered);
  }

  #change(item: Inode, from: string, to: string | undefined): Answer {
    if (this.faults.fails()) return refusal(EIO);
    this.names.changeInOrder(from, to, item);
    return answer();
  }

  #list(directory: Inode, offset: number): readonly Name[] {
    const begun = offset === 0 ? undefined : this.#lists.get(directory);
    if (begun !== undefined) return begun;
    const list = this.entries(directory).map(([name, item]) => ({ name, ...this.attributesOf(item) }));
    this.#lists.set(directory, list);
    return list;
  }

  #opened(item: Inode): Uint8Array {
    this.#open.set(++this.#lastOpened, callerOf(item));
    return opened(this.#lastOpened);
  }

  #sync(item: Inode, file: Handle, waitsFor: Metadata): Answer {
    const { random, syncLatency, isSteady } = this.#options;
    const after =
      drawSyncLatency(random, { syncLatency, isSteady, ...USUAL_STALLS }) + this.faults.slowness();
    if (this.syncFails([item], this.#open.get(file), false)) return { error: EIO, after };
    if (this.faults.lies()) return { error: 0, after };
    const commit = this.beginCommit([item], waitsFor);
    const sync = item.beginSync();
    const effect = (): void => {
      item.endSync(sync);
      commit?.();
    };
    return { error: 0, after, effect };
  }

  #stat(item: Inode): Stat {
    const { target, ...own } = this.attributesOf(item);
    const size = target === undefined ? item.size : Buffer.byteLength(target);
    // For a directory, 1 says that its subdirectories are not counted.
    return { size, links: item.key === undefined ? item.links : 1, ...own };
  }

  /** Names an item to the kernel, which may ask for it by its handle from now on. */
  #introduce(item: Inode): Stat {
    const stat = this.#stat(item);
    const known = this.#known.get(stat.node);
    if (known === undefined) this.#known.set(stat.node, { item, lookups: 1 });
    else known.lookups++;
    return stat;
  }

  #forget(node: Handle, times: number): void {
    const known = this.#known.get(node);
    if (known === undefined || node === ROOT) return;
    known.lookups -= times;
    if (known.lookups <= 0) this.#known.delete(node);
  }
}

function answer(body?: Uint8Array): Answer {
  return body === undefined ? { error: 0 } : { error: 0, body };
}

function refusal(error: number): Answer {
  return { error };
}

/** A disk that the kernel asks, and that does to its files what the tester wants. All of it is in memory. */
import { constants } from "node:os";
import type { DiskFault } from "../../core/cluster.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { DiskFaults } from "../disk/faults.ts";
import { drawSyncLatency, USUAL_STALLS } from "../disk/latency.ts";
import { Directory, type DiskLoss, File, FileTree, type Item, type Place } from "../disk/tree.ts";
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
  /** Names are durable with any sync, as on ext4 and XFS; otherwise only when their directory was synced. */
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
  readonly item: Item;
  lookups: number;
}

export class FileSystem {
  readonly tree: FileTree;
  readonly #options: FileSystemOptions;
  readonly #random: Random;
  readonly #faults: DiskFaults;
  readonly #known = new Map<Handle, Known>();
  readonly #handles = new WeakMap<Item, Handle>();
  #lastHandle = ROOT;
  /** Directories are read piece by piece, and shall not change meanwhile. */
  readonly #lists = new WeakMap<Directory, readonly Name[]>();

  constructor(options: FileSystemOptions) {
    this.#options = options;
    this.#random = options.random.fork("chaos");
    this.#faults = new DiskFaults(this.#random);
    const root = { mode: DIRECTORY | 0o755, uid: 0, gid: 0, modified: options.now() };
    this.tree = new FileTree(root, options.journal);
    this.#handles.set(this.tree.root, ROOT);
    this.#known.set(ROOT, { item: this.tree.root, lookups: 1 });
  }

  /** Adds a fault; "bit-flip" and "truncate" act at once. Returns how many bits or bytes they hit. */
  inject(fault: DiskFault): number {
    if (fault.kind !== "bit-flip" && fault.kind !== "truncate") {
      this.#faults.add(fault);
      return 0;
    }
    const targets = [...this.tree.keptFiles()]
      .filter(([path, { contents }]) => path.includes(fault.file) && !contents.hollow)
      .map(([, { contents }]) => contents);
    if (targets.length === 0) return 0;
    if (fault.kind === "truncate") {
      const cut = targets.reduce((sum, contents) => sum + contents.shorten(fault.bytes), 0);
      this.#faults.count("bytesTruncated", cut);
      return cut;
    }
    for (let i = 0; i < fault.bits; i++) this.#random.pick(targets).flip(this.#random);
    this.#faults.count("bitsFlipped", fault.bits);
    return fault.bits;
  }

  /** Ends all faults. Returns what was hit since the last heal; the next heal still reports it. */
  endFaults(): { readonly [effect: string]: number } {
    return this.#faults.end();
  }

  /** Ends all faults. Returns what was hit since the last heal. */
  heal(): { readonly [effect: string]: number } {
    return this.#faults.heal();
  }

  /** Decides what will be left of what is not durable. No sync must have an effect until the `restart`. */
  powerOff(): DiskLoss {
    const loss = this.tree.powerOff(this.#random);
    for (const effect of ["lostPages", "tornPages", "lostNames"] as const)
      this.#faults.count(effect, loss[effect]);
    return loss;
  }

  /** Shows what there is after a power loss. Nobody must have a file open. */
  restart(): void {
    this.tree.restart();
  }

  /** Undefined for what is not answered. */
  handle(request: Request): Answer | undefined {
    if (request.kind === "forget") {
      for (const [node, times] of request.forgotten) this.#forget(node, times);
      return undefined;
    }
    if (request.kind === "init") return answer(greeting(request.minor));
    if (request.kind === "close") return answer();
    if (request.kind === "unknown") return refusal(ENOSYS);
    const item = this.#known.get(request.node)?.item;
    if (item === undefined) return refusal(ENOENT);
    return item instanceof Directory
      ? this.#answerOfDirectory(item, request)
      : this.#answerOfFile(item, request);
  }

  #answerOfDirectory(directory: Directory, request: Request): Answer {
    switch (request.kind) {
      case "lookup": {
        const item = directory.names.get(request.name);
        return item === undefined ? refusal(ENOENT) : answer(entry(this.#introduce(item)));
      }
      case "make":
        return this.#make({ directory, name: request.name }, request);
      case "remove": {
        const item = directory.names.get(request.name);
        if (item === undefined) return refusal(ENOENT);
        if (item instanceof Directory && item.names.size > 0) return refusal(ENOTEMPTY);
        return this.#change(item, { directory, name: request.name }, undefined);
      }
      case "rename": {
        const item = directory.names.get(request.name);
        const target = this.#known.get(request.newNode)?.item;
        if (item === undefined || !(target instanceof Directory)) return refusal(ENOENT);
        const replaced = target.names.get(request.newName);
        if (replaced !== undefined && request.exclusive) return refusal(EEXIST);
        if (replaced instanceof Directory && replaced.names.size > 0) return refusal(ENOTEMPTY);
        return this.#change(
          item,
          { directory, name: request.name },
          { directory: target, name: request.newName },
        );
      }
      case "list":
        return answer(names(this.#list(directory, request.offset), request.offset, request.length));
      default:
        return this.#answerOfAny(directory, request);
    }
  }

  #answerOfFile(file: File, request: Request): Answer {
    if (request.kind === "read")
      return this.#faults.fails() ? refusal(EIO) : answer(file.contents.read(request.offset, request.length));
    if (request.kind !== "write") return this.#answerOfAny(file, request);
    const { offset, bytes, sync } = request;
    if (file.contents.grows(offset, bytes.length) && this.#faults.isFull()) return refusal(ENOSPC);
    if (this.#faults.fails()) return refusal(EIO);
    file.contents.write(offset, bytes);
    file.attributes.modified = this.#options.now();
    const body = written(bytes.length);
    if (!sync) return this.#cached(body);
    const synced = this.#sync(file);
    return synced.error === 0 ? { ...synced, body } : synced;
  }

  #answerOfAny(item: Item, request: Request): Answer {
    switch (request.kind) {
      case "getattr":
        return answer(attributes(this.#stat(item)));
      case "setattr": {
        const { size, mode, uid, gid, modified = this.#options.now() } = request;
        if (size !== undefined && item instanceof File) {
          if (this.#faults.fails()) return refusal(EIO);
          item.contents.truncate(size);
        }
        const own = item.attributes;
        if (mode !== undefined) own.mode = typeOf(own.mode) | (mode & 0o7777);
        own.uid = uid ?? own.uid;
        own.gid = gid ?? own.gid;
        own.modified = modified;
        return this.#cached(attributes(this.#stat(item)));
      }
      case "open":
        return this.#faults.fails() ? refusal(EIO) : answer(opened());
      case "sync":
        return this.#sync(item);
      case "statfs":
        return answer(room());
      default:
        return refusal(ENOSYS);
    }
  }

  #make(place: Place, { mode, uid, gid, open }: Extract<Request, { kind: "make" }>): Answer {
    if (place.directory.names.has(place.name)) return refusal(EEXIST);
    if (this.#faults.fails()) return refusal(EIO);
    if (this.#faults.isFull()) return refusal(ENOSPC);
    const own = { mode, uid, gid, modified: this.#options.now() };
    const item = typeOf(mode) === DIRECTORY ? new Directory(own) : new File(own);
    this.tree.change(item, undefined, place);
    const made = entry(this.#introduce(item));
    return answer(open ? Buffer.concat([made, opened()]) : made);
  }

  #change(item: Item, from: Place, to: Place | undefined): Answer {
    if (this.#faults.fails()) return refusal(EIO);
    this.tree.change(item, from, to);
    return this.#cached();
  }

  #list(directory: Directory, offset: number): readonly Name[] {
    const begun = offset === 0 ? undefined : this.#lists.get(directory);
    if (begun !== undefined) return begun;
    const list = [...directory.names].map(([name, item]) => ({
      name,
      node: this.#handleOf(item),
      mode: item.attributes.mode,
    }));
    this.#lists.set(directory, list);
    return list;
  }

  /** What only reaches the page cache takes time on a slow disk alone. */
  #cached(body?: Uint8Array): Answer {
    return { ...answer(body), after: this.#faults.slowness() };
  }

  #sync(item: Item): Answer {
    const { random, syncLatency } = this.#options;
    const after = drawSyncLatency(random, { syncLatency, ...USUAL_STALLS }) + this.#faults.slowness();
    if (this.#faults.syncFailsOnce()) {
      if (item instanceof File) item.contents.forgetDirty();
      return { error: EIO, after };
    }
    if (this.#faults.fails()) return { error: EIO, after };
    if (this.#faults.lies()) return { error: 0, after };
    const names = this.tree.beginSync(item);
    const contents = item instanceof File ? item.contents : undefined;
    const sync = contents?.beginSync();
    const effect = (): void => {
      if (sync !== undefined) contents?.endSync(sync);
      this.tree.endSync(names);
    };
    return { error: 0, after, effect };
  }

  #stat(item: Item): Stat {
    const size = item instanceof File ? item.contents.size : 0;
    return { node: this.#handleOf(item), size, ...item.attributes };
  }

  #handleOf(item: Item): Handle {
    const known = this.#handles.get(item);
    if (known !== undefined) return known;
    this.#handles.set(item, ++this.#lastHandle);
    return this.#lastHandle;
  }

  /** Names an item to the kernel, which may ask for it by its handle from now on. */
  #introduce(item: Item): Stat {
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

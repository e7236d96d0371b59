/** `fs.watch`, as libuv makes it of inotify, and `fs.watchFile`, which polls. */
import { EventEmitter, on } from "node:events";
import { constants, type Stats } from "node:fs";
import { posix } from "node:path";
import { MICROSECOND } from "../../../../core/runtime/runtime.ts";
import { parentOf } from "../../../disk/names.ts";
import { permit } from "../../files/lookup.ts";
import type { FileTree } from "../../files/tree.ts";
import type { ChangeListener, Vnode, Volume } from "../../files/volume.ts";
import type { EventLoop, Handle } from "../event-loop.ts";
import { encoded, type Options, optionsOf, type Path } from "./arguments.ts";
import { call, invalid } from "./errors.ts";
import { statsOf } from "./stats.ts";

export type Watching = Pick<EventLoop, "handles" | "timer" | "run" | "bound" | "adopt" | "refuse">;
type Listener = (...given: unknown[]) => void;

/** The delay from a change to its event. */
const DELAY = 20 * MICROSECOND;
/** Node's default, in milliseconds. */
const POLL_INTERVAL = 5_007;
/** A poll reports a change of one of these. */
const COMPARED = ["ctimeMs", "mtimeMs", "size", "mode", "ino"] as const;

class FSWatcher extends EventEmitter {
  readonly #loop: Watching;
  readonly #handle: Handle;
  /** Events that wait to be delivered. The kernel drops one that equals the last of them. */
  readonly #queue: string[] = [];
  #held: boolean;

  constructor(loop: Watching, volume: Volume, watched: Vnode, own: string, options: Options) {
    super();
    this.#loop = loop;
    this.#held = options.persistent !== false;
    const emit = loop.bound((type: string, file: string) =>
      this.emit("change", type, encoded(file, options)),
    );
    const report = (change: string, node: Vnode | undefined, file: string): void => {
      // libuv takes the flag that marks a directory for a renaming.
      const type =
        (change === "modify" || change === "attrib") && node?.kind !== "directory" ? "change" : "rename";
      if (this.#queue.at(-1) === `${change} ${file}`) return;
      this.#queue.push(`${change} ${file}`);
      loop.timer(DELAY, () =>
        loop.run(() => {
          this.#queue.shift();
          if (loop.handles.has(this.#handle)) emit(type, file);
        }),
      );
    };
    const listener: ChangeListener = (change, name, node) => {
      if (node === watched) report(change, node, own);
      if (node === watched && change === "delete-self") report("ignored", node, own);
      const file =
        name === undefined ? undefined : pathWithin(volume, watched, name, options.recursive === true);
      if (file !== undefined) report(change, node, file);
    };
    this.#handle = { holds: () => this.#held, release: () => volume.listeners.delete(listener) };
    volume.listeners.add(listener);
    loop.handles.add(this.#handle);
    if (options.signal?.aborted === true) process.nextTick(() => this.close());
    else options.signal?.addEventListener("abort", () => this.close());
  }

  close(): void {
    if (!this.#loop.handles.delete(this.#handle)) return;
    this.#handle.release();
    process.nextTick(() => this.emit("close"));
  }

  ref(): this {
    this.#held = true;
    return this;
  }

  unref(): this {
    this.#held = false;
    return this;
  }
}

/** The path of a name of the disk from `directory`, if it is within that. */
function pathWithin(
  volume: Volume,
  directory: Vnode,
  name: string,
  isRecursive: boolean,
): string | undefined {
  const key = parentOf(name);
  const entry = posix.basename(name);
  if (key === directory.inode.key) return entry;
  const parent = isRecursive ? volume.names.directory(key) : undefined;
  if (parent === undefined || parent === volume.root.inode) return undefined;
  const above = pathWithin(volume, directory, parent.path, true);
  return above && `${above}/${entry}`;
}

class StatWatcher extends EventEmitter {
  readonly #timer: NodeJS.Timeout;

  /** `stat` gives zeros for a file that is missing. */
  constructor(stat: () => Stats, { interval = POLL_INTERVAL, persistent }: Options) {
    super();
    let known: Stats | undefined;
    let last: Stats | undefined;
    const poll = (): void => {
      const [now, before] = [stat(), last];
      const isMissing = Number(now.ino) === 0;
      const previous = known ?? now;
      last = now;
      if (!isMissing || known === undefined) known = now;
      if (before === undefined ? isMissing : COMPARED.some((field) => now[field] !== before[field]))
        this.emit("change", now, previous);
    };
    setImmediate(poll);
    this.#timer = setInterval(poll, interval);
    if (persistent === false) this.unref();
  }

  stop(): void {
    clearInterval(this.#timer);
    process.nextTick(() => this.emit("stop"));
  }

  ref(): this {
    this.#timer.ref();
    return this;
  }

  unref(): this {
    this.#timer.unref();
    return this;
  }
}

export interface Watchers {
  watch(target: unknown, ...rest: unknown[]): EventEmitter;
  watchFile(target: unknown, ...rest: unknown[]): EventEmitter;
  unwatchFile(target: unknown, listener?: Listener): void;
  /** `fs.promises.watch`. */
  changes(target: unknown, options?: unknown): AsyncGenerator<object>;
}

export function watchersOf(loop: Watching, tree: FileTree, path: (value: unknown) => Path): Watchers {
  const polled = new Map<string, StatWatcher>();
  const split = (rest: unknown[]): [Options, Listener | undefined] =>
    typeof rest[0] === "function"
      ? [{}, rest[0] as Listener]
      : [optionsOf(rest[0]), rest[1] as Listener | undefined];

  function watch(target: unknown, ...rest: unknown[]): FSWatcher {
    const name = path(target);
    const [options, listener] = split(rest);
    if (options.ignore !== undefined) loop.refuse("the option ignore of fs.watch", "filter in the listener");
    let node: Vnode;
    try {
      node = call("watch", [name], () => tree.get(name.absolute));
      call("watch", [name], () => permit(node, constants.R_OK));
    } catch (error) {
      throw loop.adopt(Object.assign(error as Error, { filename: name.given }));
    }
    const watcher = new FSWatcher(loop, tree.volume, node, name.given.replace(/.*\//, ""), options);
    return listener === undefined ? watcher : watcher.on("change", listener);
  }

  return {
    watch,
    watchFile(target, ...rest) {
      const name = posix.resolve(path(target).absolute);
      const [options, listener] = split(rest);
      if (typeof listener !== "function") throw loop.adopt(invalid("listener", "of type function"));
      const stat = (): Stats => statsOf(tree.volume, tree.find(name), options.bigint);
      const watcher = polled.get(name) ?? new StatWatcher(stat, options);
      polled.set(name, watcher);
      return watcher.on("change", listener);
    },
    unwatchFile(target, listener) {
      const name = posix.resolve(path(target).absolute);
      const watcher = polled.get(name);
      if (listener === undefined) watcher?.removeAllListeners("change");
      else watcher?.off("change", listener);
      if (watcher?.listenerCount("change") !== 0) return;
      watcher.stop();
      polled.delete(name);
    },
    async *changes(target, options) {
      const watcher = watch(target, options);
      try {
        for await (const [eventType, filename] of on(watcher, "change", {
          signal: optionsOf(options).signal,
        }))
          yield loop.adopt({ eventType, filename });
      } finally {
        watcher.close();
      }
    },
  };
}

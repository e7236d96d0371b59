/** The file system of one incarnation: its operations, and what they cost and make durable. */

import type { Nanos } from "../../../../core/history/op.ts";
import { type Done, MICROSECOND, MILLISECOND, type Runtime } from "../../../../core/runtime/runtime.ts";
import type { Metadata } from "../../../disk/journal.ts";
import type { ImageFolder } from "../../../services/image/tree.ts";
import { Descriptors, type OpenFile } from "../../files/descriptors.ts";
import { type SocketFiles, socketFiles } from "../../files/sockets.ts";
import { type Caller, FileTree } from "../../files/tree.ts";
import { Volume } from "../../files/volume.ts";
import type { Actor } from "../../world/world.ts";
import type { StallPoints } from "../stalls/points.ts";
import { type Path, pathOf } from "./arguments.ts";
import { devicesOf, type Outside } from "./devices.ts";
import { call } from "./errors.ts";
import { fileOperations, type Operations } from "./file-operations.ts";
import { nameOperations } from "./name-operations.ts";
import { recursiveOperations } from "./recursive-operations.ts";
import type { Barrier, Scheduler } from "./steps.ts";
import { type Watchers, type Watching, watchersOf } from "./watch.ts";

/** What the file system needs of its process. */
export interface FsProcess extends Outside, Caller, Watching {
  readonly runtime: Runtime;
  /** Where the disk is mounted. */
  readonly directory: string;
  readonly image?: ImageFolder | undefined;
  readonly cwd: string;
  /** Otherwise the disk has the journal of ext4. */
  readonly syncsDirectories: boolean;
  /** Keeps the process alive until the result is called, which runs `body` as the guest. */
  callback<Given extends unknown[]>(body: (...given: Given) => void): (...given: Given) => void;
  after(delay: Nanos, body: () => void): void;
  /** How long the process is still blocked. */
  readonly ahead: Nanos;
  /** Whether it runs while another of its threads blocks, and so gets no events of the disk. */
  readonly isNested?: boolean;
  readonly stalls?: StallPoints | undefined;
  readonly openFiles?: Map<number, OpenFile>;
  readonly globals?: { readonly Promise: PromiseConstructor };
  /** Names in the verdict something that the run goes on without. */
  ignore?(what: string, consequence: string): void;
  /** The one value that `make` gives for this process. */
  local<Value>(make: (guest: FsProcess) => Value): Value;
}

/** A call on Node's thread pool takes up to twice this, so calls that are not awaited can overtake each other. */
export const LATENCY: Nanos = 40 * MICROSECOND;

/** The kernel stamps files with the time of its last tick, so two changes may get the same time. */
const TICK_MS = 4;

export interface FileSystem {
  readonly tree: FileTree;
  readonly operations: Operations;
  readonly scheduler: Scheduler;
  readonly watchers: Watchers;
  readonly sockets: SocketFiles;
}

/** A factory for `guest.local`. */
export function fileSystemOf(guest: FsProcess): FileSystem {
  const { runtime, disk, directory } = guest;
  if (!guest.syncsDirectories) disk.useJournal();
  const random = runtime.random.fork("fs");
  const devices = devicesOf(guest, random.fork("devices"));
  const nowMs = (): number =>
    Math.floor((runtime.clock.wall() + guest.ahead) / MILLISECOND / TICK_MS) * TICK_MS;
  const tree = new FileTree(Volume.of(disk.names, directory, devices.keys(), guest.image), guest, nowMs);
  const path = (value: unknown): Path => pathOf(value, guest.cwd);
  const descriptors = new Descriptors(tree, guest, devices, guest.openFiles);
  const simple = {
    ...fileOperations({
      tree,
      descriptors,
      path,
      barrier: (file, waitsFor) => barrierOf(guest, file, waitsFor),
    }),
    ...nameOperations({ tree, random: random.fork("names"), path }),
  };
  return {
    tree,
    operations: { ...simple, ...recursiveOperations(simple, path) },
    scheduler: {
      alive: () => guest.alive,
      latency: () => LATENCY + random.below(LATENCY),
      after: (delay, body) => guest.after(delay, body),
    },
    watchers: watchersOf(guest, tree, path),
    sockets: socketFiles(tree, (given) => path(given).absolute),
  };
}

function barrierOf(
  guest: FsProcess,
  { node: { inode }, dentry: { path }, syncCaller }: OpenFile,
  waitsFor: Metadata,
): Barrier {
  const { disk, runtime } = guest;
  const { key } = inode;
  const commit = disk.beginCommit([inode], waitsFor);
  const commitNames = (): void => {
    disk.endCommit(commit);
    guest.called("fsync", path);
  };
  const actor: Actor = {
    name: path,
    get alive() {
      return guest.alive;
    },
    paused: false,
    run: (body) => runtime.defer(body),
    deliver: (receiver, message) => runtime.defer(() => receiver.message(message)),
  };
  return {
    now() {
      // The process cannot block here: what it sends next would leave before the time that its clock shows.
      if (disk.isSlow)
        guest.ignore?.(
          "disk-slow for synchronous writes and syncs",
          "they took no time; they are delayed only in a Linux program (linuxPrograms)",
        );
      if (key !== undefined) disk.mayFail("change");
      else disk.syncNow(inode, syncCaller);
      commitNames();
    },
    later(done) {
      if (guest.isNested) return guest.after(LATENCY, () => done(errorOf(this.now)));
      const synced = guest.callback((error?: Parameters<typeof done>[0]) => {
        if (error === undefined) commitNames();
        done(error);
      });
      if (key !== undefined) disk.syncDirectory(key, actor, synced);
      else disk.sync(inode, syncCaller, actor, synced);
    },
  };
}

function errorOf(body: () => void): Parameters<Done>[0] {
  try {
    body();
    return undefined;
  } catch (error) {
    return error as Parameters<Done>[0];
  }
}

/** For `process.chdir`: the path without links. */
export function directoryAt(guest: FsProcess, path: string): string {
  const to = pathOf(path, guest.cwd);
  try {
    return call(
      "chdir",
      [{ given: guest.cwd }, to],
      () => guest.local(fileSystemOf).tree.locate(to.absolute && `${to.absolute}/.`).path,
    );
  } catch (error) {
    throw guest.adopt(error);
  }
}

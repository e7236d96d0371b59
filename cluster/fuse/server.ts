/**
 * The program that serves the disks of a run: one mount for each, all in one process. It is not the tester's own, for
 * whoever waits for a file on a disk that it serves itself waits forever.
 *
 * Its argument is a `Service` as JSON. What is done to a disk comes as `Command`s over the channel that it was forked
 * with; when that ends, so does it, and its mounts.
 */

import { spawn } from "node:child_process";
import fs from "node:fs";
import { setPriority } from "node:os";
import { join } from "node:path";
import { argv, kill, pid } from "node:process";
import { text } from "node:stream/consumers";
import type { Json, Nanos } from "../../core/history/op.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { PAGE } from "../disk/contents.ts";
import type { Inode } from "../disk/inode.ts";
import type { Command, Refusal, Reply, Service } from "./disks.ts";
import { type Answer, FileSystem } from "./file-system.ts";
import { MOUNTING, unmountAll } from "./mounts.ts";
import { decode, encode, REQUEST_BYTES } from "./protocol.ts";

/** The kernel gave up on a request, or there is none although it seemed so. */
const HARMLESS = ["ENOENT", "EINTR", "EAGAIN"];

const PRIORITY = -10;

interface Disk {
  readonly files: FileSystem;
  /** While it fails, syncs have no end; when it is off, they have one that means nothing. */
  power: "on" | "fails" | "off";
  /** Answers to syncs that were held back. */
  waiting: (() => void)[];
}

/** Mounts a disk, and serves it as long as it is mounted. */
async function serve(name: string, directory: string, disk: Disk): Promise<void> {
  const refused = new Set<string>();
  const device = fs.openSync("/dev/fuse", "r+");
  const mounting = spawn("mount", [...MOUNTING, directory], {
    stdio: ["ignore", "ignore", "pipe", device],
  });
  const complaint = await text(mounting.stderr as NonNullable<typeof mounting.stderr>);
  if (complaint !== "") throw new Error(complaint.trim());

  const buffer = Buffer.alloc(REQUEST_BYTES);
  const next = (): void => fs.read(device, buffer, 0, buffer.length, null, take);
  const take = (error: NodeJS.ErrnoException | null, length: number): void => {
    if (error === null) {
      const { unique, request } = decode(buffer.subarray(0, length));
      if (request.kind === "refused" && !refused.has(request.operation)) {
        refused.add(request.operation);
        process.send?.({ disk: name, operation: request.operation, at: Date.now() } satisfies Refusal);
      }
      const answer = disk.files.handle(request);
      if (answer !== undefined)
        wait(answer.after ?? 0, () =>
          conclude(disk, answer, () => write(device, encode(unique, answer.error, answer.body))),
        );
    } else if (!HARMLESS.includes(error.code ?? "")) return;
    next();
  };
  next();
}

function conclude(disk: Disk, { effect }: Answer, reply: () => void): void {
  if (effect !== undefined && disk.power === "fails") {
    disk.waiting.push(reply);
    return;
  }
  if (disk.power === "on") effect?.();
  reply();
}

function wait(delay: Nanos, body: () => void): void {
  if (delay === 0) body();
  else setTimeout(body, delay / MILLISECOND);
}

function write(device: number, parts: readonly Uint8Array[]): void {
  try {
    fs.writevSync(device, parts);
  } catch (error) {
    // The requesting process is dead, or the disk is not mounted any more.
    if (!["ENOENT", "ENODEV"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}

/** Copies an item, as a process would read it now, to a path of another disk. Holes stay holes. */
function copy(files: FileSystem, item: Inode, path: string): void {
  if (item.key !== undefined) {
    fs.mkdirSync(path);
    for (const [name, inner] of files.entries(item)) copy(files, inner, join(path, name));
    return;
  }
  const { target } = files.attributesOf(item);
  if (target !== undefined) {
    fs.symlinkSync(target, path);
    return;
  }
  const file = fs.openSync(path, "w", files.attributesOf(item).mode & 0o777);
  for (const at of item.pages()) fs.writevSync(file, [item.read(at, PAGE)], at);
  fs.ftruncateSync(file, item.size);
  fs.closeSync(file);
}

function obey(disk: Disk, command: Command): Json {
  const { files } = disk;
  switch (command.kind) {
    case "inject":
      return files.apply(command.fault);
    case "end-faults":
      return files.endFaults();
    case "heal":
      return files.heal(command.only);
    case "power-fails":
      disk.power = "fails";
      return files.powerOff();
    case "power-off": {
      disk.power = "off";
      for (const reply of disk.waiting) reply();
      disk.waiting = [];
      return null;
    }
    case "power-on":
      disk.power = "on";
      files.restart();
      return null;
    case "write-back":
      files.writeBack();
      return null;
    case "wipe":
      files.wipe();
      return null;
    case "copy": {
      const item = files.names.get(command.name);
      if (item !== undefined) copy(files, item, command.to);
      return null;
    }
  }
}

// A disk does not wait for a processor that others are busy with. Without the right to it, it does.
try {
  setPriority(PRIORITY);
} catch {}

const { directory, disks, seed, syncLatency, isSteady, journaled } = JSON.parse(argv[2] as string) as Service;
const served = new Map(
  disks.map((name): [string, Disk] => {
    const random = seededRandom(seed).fork("disk").fork(name);
    const files = new FileSystem({
      random,
      syncLatency,
      isSteady,
      journal: journaled.includes(name),
      now: Date.now,
    });
    return [name, { files, power: "on", waiting: [] }];
  }),
);

process.on("message", ({ id, disk, command }: { id: number; disk: string; command: Command }) => {
  let reply: Reply;
  try {
    reply = { id, result: obey(served.get(disk) as Disk, command) };
  } catch (error) {
    reply = { id, error: (error as Error).message };
  }
  process.send?.(reply);
});
process.once("disconnect", async () => {
  await unmountAll(directory);
  // An orderly exit would wait for the threads that wait for requests.
  kill(pid, "SIGKILL");
});

try {
  for (const [name, disk] of served) {
    fs.mkdirSync(join(directory, name));
    await serve(name, join(directory, name), disk);
  }
  process.send?.({ id: 0, result: null } satisfies Reply);
} catch (error) {
  process.send?.({ id: 0, error: (error as Error).message } satisfies Reply);
}

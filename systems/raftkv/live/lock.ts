/**
 * One process per data directory. The lock is a socket that the kernel closes with the process, however it ends, so
 * that a crash never leaves a lock behind; a process that finds it taken learns which one holds it.
 */
import fs from "node:fs";
import net from "node:net";
import { join } from "node:path";

/** How long a holder may take to say who it is. */
const PATIENCE_MS = 1_000;

export interface DirectoryLock {
  release(): void;
}

/** Rejects if another process has the directory, or this one has it already. */
export async function lockDirectory(directory: string): Promise<DirectoryLock> {
  if (process.platform !== "linux") {
    const file = await take(join(directory, "lock"), directory);
    return { release: () => file.close() };
  }
  // Linux has names for sockets, which never outlive them; but containers do not share them, as they do a directory.
  const { dev, ino } = fs.statSync(directory, { bigint: true });
  const name = await take(`\0faultline-data-${dev}-${ino}`, directory);
  // The path of a directory may be longer than the address of a socket.
  const opened = fs.openSync(directory, "r");
  try {
    const file = await take(`/proc/self/fd/${opened}/lock`, directory);
    // Its file is removed by the same path.
    file.once("close", () => fs.closeSync(opened));
    return {
      release: () => {
        file.close();
        name.close();
      },
    };
  } catch (error) {
    fs.closeSync(opened);
    // Some file systems have no sockets.
    if ((error as NodeJS.ErrnoException).code !== undefined) return { release: () => name.close() };
    name.close();
    throw error;
  }
}

async function take(address: string, directory: string): Promise<net.Server> {
  for (;;) {
    const server = net.createServer((socket) => {
      socket.on("error", () => {});
      socket.end(String(process.pid));
    });
    const taken = await new Promise<boolean>((resolve, reject) => {
      server.once("error", (error: NodeJS.ErrnoException) =>
        error.code === "EADDRINUSE" ? resolve(true) : reject(error),
      );
      server.listen(address, () => resolve(false));
    });
    if (!taken) {
      server.unref();
      return server;
    }
    const holder = await askHolder(address);
    if (holder !== undefined)
      throw new Error(`the data directory ${directory} is in use by process ${holder}`);
    // A socket file that nobody listens on was left by a process that is gone.
    if (!address.startsWith("\0")) fs.rmSync(address, { force: true });
  }
}

function askHolder(address: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = net.connect(address);
    let answer = "";
    socket.setTimeout(PATIENCE_MS, () => socket.destroy());
    socket.on("data", (data) => {
      answer += data.toString();
    });
    let gone = false;
    socket.on("error", (error: NodeJS.ErrnoException) => {
      gone = error.code === "ECONNREFUSED" || error.code === "ENOENT";
    });
    socket.on("close", () => resolve(gone ? undefined : answer || "(it does not respond)"));
  });
}

/**
 * The standard streams of a child as true pipes. Node would give it sockets, which a program cannot open again as
 * /dev/stdin or /dev/stderr, as shell scripts do.
 */
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { Socket } from "node:net";
import { StringDecoder } from "node:string_decoder";

const { O_RDONLY, O_WRONLY, O_NONBLOCK } = fs.constants;
/** Characters of one line. */
const LONGEST_LINE = 1 << 25;

export interface Pipes {
  /** For the child, and to be closed once it has them. */
  readonly descriptors: readonly [number, number, number];
  readonly stdin: Socket;
  readonly stdout: Socket;
  readonly stderr: Socket;
}

/** `prefix` begins the paths that are used meanwhile. */
export function openPipes(prefix: string): Pipes {
  const paths = ["stdin", "stdout", "stderr"].map((name) => `${prefix}.${name}`);
  execFileSync("mkfifo", paths);
  const [stdin, stdout, stderr] = paths.map((path) => {
    // With a reader there, opening for writing does not block.
    const ends = { read: fs.openSync(path, O_RDONLY | O_NONBLOCK), write: fs.openSync(path, O_WRONLY) };
    fs.rmSync(path);
    return ends;
  }) as [Ends, Ends, Ends];
  const socket = (fd: number, readable: boolean): Socket =>
    // A child that is gone is reported by its exit.
    new Socket({ fd, readable, writable: !readable }).on("error", () => {});
  return {
    descriptors: [stdin.read, stdout.write, stderr.write],
    stdin: socket(stdin.write, false),
    stdout: socket(stdout.read, true),
    stderr: socket(stderr.read, true),
  };
}

type Ends = { readonly read: number; readonly write: number };

/** Passes on each line, one of LONGEST_LINE characters even if it goes on, and the rest at the end; resolves then. */
export function readLines(socket: Socket, take: (line: string) => void): Promise<void> {
  const decoder = new StringDecoder();
  let begun = "";
  socket.on("data", (chunk: Buffer) => {
    const lines = decoder.write(chunk).split("\n");
    lines[0] = begun + lines[0];
    begun = (lines.at(-1) as string).length < LONGEST_LINE ? (lines.pop() as string) : "";
    for (const line of lines) take(line.endsWith("\r") ? line.slice(0, -1) : line);
  });
  return new Promise((resolve) =>
    socket.on("close", () => {
      if (begun !== "") take(begun);
      resolve();
    }),
  );
}

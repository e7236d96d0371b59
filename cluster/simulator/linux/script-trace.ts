/**
 * Records what a shell script does, from the system calls of its processes: which commands it runs, and which files and
 * ports each of them uses. Nothing is parsed, so loops, functions, variables and further scripts need no rules.
 */
import { isUtf8 } from "node:buffer";
import fs from "node:fs";
import { basename, dirname, relative } from "node:path";
import { unlessThrown } from "../../../core/attempt.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { targetOf } from "../../files.ts";
import { isInside } from "../../services/start/project.ts";
import type { CallWatcher } from "./computer.ts";
import { isShellScript } from "./environment.ts";
import { AT_FDCWD, longAt } from "./kernel/abi.ts";
import { absolute, BY_DIRECTORY, BY_PATH, pathAt, resolved, statOf } from "./kernel/disk/paths.ts";
import { type Pipe, PipeEnd } from "./kernel/files/pipe.ts";
import { nameOf } from "./kernel/numbers.ts";
import type { Process } from "./kernel/process.ts";
import { TcpSocket } from "./kernel/sockets/tcp.ts";
import { PASS, type Thread } from "./kernel/thread.ts";

type Variables = { readonly [name: string]: string };

/**
 * A program that the script has run, together with all that this program has started. Paths are absolute. If a shell
 * reads a file that the run has written, as in `read id <file`, that is recorded as the command `cat file`.
 */
export interface TracedCommand {
  readonly words: readonly string[];
  readonly env: Variables;
  readonly cwd: string;
  readonly startedAt: Nanos;
  /** The ids of its process and of the shells above it, the outermost first. Jobs have them in the order of the script. */
  readonly lineage: readonly number[];
  /** The file of its standard error. Empty if it has none. */
  readonly log: string;
  /** What it has read from its standard input. */
  input: string;
  /** The beginning of what it has written to its standard output. */
  output: string;
  /** The command from whose pipe it has read its input. */
  feeder?: TracedCommand;
  /** Whether a shell has read its output, as in `$(…)`. */
  isCaptured?: boolean;
  /** The file to which a shell has redirected its output. */
  sink?: TracedText;
  /** By the trace's own counter: when its words and its input were complete, and when its output began. */
  knownAt: number;
  printedAt?: number;
  /** Whether it has drawn enough random bytes for a key. */
  isRandom?: boolean;
  /** The files that a random command has left, by their paths. Undefined if they are too large to be kept, or include a link. */
  results?: ReadonlyMap<string, LeftFile> | undefined;
  /** Undefined while it runs, and negative if a signal has ended it. */
  code?: number;
  /** The files that it has looked up, those that it has changed, and the folders that it has made. */
  readonly reads: Set<string>;
  readonly writes: Set<string>;
  readonly folders: Set<string>;
  /** Its TCP ports, by their socket addresses. */
  readonly ports: Map<string, { readonly port: number; readonly openedAt: Nanos }>;
  /** The paths of its Unix sockets. */
  readonly sockets: Set<string>;
  /** The commands to which it has connected. */
  readonly calls: Set<TracedCommand>;
}

interface LeftFile {
  readonly bytes: Buffer;
  readonly mode: number;
}

/** A file that the shell has opened for a redirection, such as that of a here-document. */
export interface TracedText {
  readonly path: string;
  /** How many bytes of the file were kept. */
  readonly offset: number;
  /** What followed those bytes when a command first looked at the file. Undefined if none has. */
  text?: string;
  /** Whether the bytes are no text, such as those of a key, so that `text` has them encoded. */
  isBase64?: boolean;
  /** Whether the file was too large to be kept in `text`. */
  isTooLarge?: boolean;
  /** By the trace's own counter: when the file was first seen with its final length. */
  knownAt: number;
}

/** These only pass a command on. */
const TRANSPARENT = /^((ba|da|k|z)?sh|env|nohup|setsid|stdbuf|nice|xargs|timeout|time)$/;
const CHANGING = /^(creat|rmdir|unlink|link|rename|truncate|f?chmod)(at2?)?$/;
const VOLATILE = /^$|^\/(dev|proc|sys)(\/|$)/;
const [AF_UNIX, MOST_BYTES] = [1, 256 * 1024];
/** The most that is kept of a redirection, or of the files of a command. An argument of a command can hold that too. */
const MOST_FILE_BYTES = 64 * 1024;
/** The C library draws fewer random bytes than this in every process. */
const SHORTEST_KEY = 16;
const { O_WRONLY, O_RDWR, O_CREAT, O_TRUNC } = fs.constants;

export class ScriptTrace implements CallWatcher {
  /** In the order in which they began. */
  readonly events: (TracedCommand | TracedText)[] = [];
  /** The variables with which the script's shell began. */
  env: Variables | undefined;
  /** The script means all its servers by this name, and nodes find each other under no other common name. */
  readonly hostname = "localhost";
  /** The paths that a shell has looked up without opening them, as `[ -e db ]` does. */
  readonly tested = new Set<string>();
  /** The files and folders that any process has opened to read what they hold, and the programs that have run. */
  readonly loaded = new Set<string>();
  /** Whether a shell has itself connected to a port, as in `>/dev/tcp/HOST/PORT`, and has then sent or read data. */
  hasShellRequests = false;
  readonly #project: string;
  /** The paths that any process has made or written. */
  readonly #changed = new Set<string>();
  /** A process without a command is one of the script's shells. */
  readonly #commands = new Map<Process, TracedCommand | undefined>();
  readonly #inputs = new Map<TracedCommand, unknown>();
  readonly #unread = new Map<string, TracedText>();
  readonly #lengths = new Map<TracedText, number | undefined>();
  /** The commands that have written their output into each pipe. */
  readonly #writers = new Map<Pipe, Set<TracedCommand>>();
  /** Who listens at each TCP port, and at each path. */
  readonly #listeners = new Map<number | string, TracedCommand>();
  /** What is recorded of the present call of each thread, if that call succeeds. */
  readonly #pending = new Map<Thread, (result: number) => void>();
  #root = "";
  #counter = 0;

  /** The shell scripts within `project` or /dev/shm count as parts of the script, and those elsewhere as programs. */
  constructor(project: string) {
    this.#project = project;
  }

  get commands(): TracedCommand[] {
    return this.events.filter((event) => "words" in event);
  }

  /** The text of a file, while the run lasts. Undefined unless it is a small regular file. */
  textOf(path: string): string | undefined {
    return smallFile(this.#root + resolved(this.#root, path))?.toString();
  }

  readonly beforeCall = (thread: Thread): void => {
    this.#root = thread.kernel.machine.root;
    // The kernel answers a bad pointer itself.
    const record = unlessThrown(() => this.#examine(thread, nameOf(thread.task.number)));
    if (record) this.#pending.set(thread, record);
    else this.#pending.delete(thread);
  };

  readonly onCall: CallWatcher["onCall"] = (thread, result) => {
    const record = this.#pending.get(thread);
    this.#pending.delete(thread);
    if (result === PASS || result >= 0) record?.(result === PASS ? 0 : result);
  };

  #commandOf(process: Process): TracedCommand | undefined {
    if (!this.#commands.has(process))
      this.#commands.set(process, process.parent && this.#commandOf(process.parent));
    return this.#commands.get(process);
  }

  #examine(thread: Thread, call: string): ((result: number) => void) | undefined {
    const command = this.#commandOf(thread.process);
    const argument = (position: number): number => thread.task.argument(position);
    if (call === "execve") this.loaded.add(pathAt(thread, AT_FDCWD, argument(0), true));
    if (call === "execve" && command === undefined) return this.#execution(thread);
    if (BY_PATH.test(call) || BY_DIRECTORY.test(call)) return this.#lookup(thread, call, command);
    if (command === undefined)
      return /^(read|write)$/.test(call) ? this.#shellTransfer(thread, call) : undefined;
    if (call.startsWith("symlink")) {
      const path =
        call === "symlink" ? pathAt(thread, AT_FDCWD, argument(1)) : pathAt(thread, argument(1), argument(2));
      return () => this.#writes(command, path);
    }
    if (call === "read" && argument(0) === 0 && thread.process.onEnd !== undefined) {
      // A program such as dd may put a file of its own in the place of its input.
      if (inputOf(thread) !== this.#inputs.get(command)) return undefined;
      const address = argument(1);
      return (length) => {
        if (length === 0 || command.input.length >= MOST_BYTES) return;
        command.input += thread.read(address, length);
        command.knownAt = ++this.#counter;
        for (const writer of this.#writersTo(inputOf(thread)))
          if (writer !== command) command.feeder = writer;
      };
    }
    if (call === "getrandom" && argument(1) >= SHORTEST_KEY) command.isRandom = true;
    if (/^(writev?|sendfile|copy_file_range)$/.test(call)) return this.#printing(thread, call, command);
    if (call === "listen" || call === "bind" || call === "connect")
      return this.#socketCall(thread, call, command);
    return undefined;
  }

  #writersTo(file: unknown): Iterable<TracedCommand> {
    return (file instanceof PipeEnd && this.#writers.get(file.pipe)) || [];
  }

  #shellTransfer(thread: Thread, call: string): ((result: number) => void) | undefined {
    const file = thread.file(thread.task.argument(0));
    return (length) => {
      // A script may send an empty line, to see whether a port is open.
      this.hasShellRequests ||= file instanceof TcpSocket && length > (call === "read" ? 0 : 1);
      for (const writer of call === "read" ? this.#writersTo(file) : []) writer.isCaptured = true;
    };
  }

  /** The standard error counts as output if it goes into a pipe, as after `2>&1`. */
  #printing(thread: Thread, call: string, command: TracedCommand): ((length: number) => void) | undefined {
    const { task } = thread;
    const descriptor = task.argument(call === "copy_file_range" ? 2 : 0);
    if (command.output.length >= MOST_BYTES || (descriptor !== 1 && descriptor !== 2)) return undefined;
    const file = unlessThrown(() => thread.file(descriptor));
    if (descriptor === 2 && !(file instanceof PipeEnd)) return undefined;
    if (command.printedAt === undefined) {
      for (const text of this.#unread.values()) this.#measure(text);
      command.printedAt = ++this.#counter;
    }
    const sink = this.#unread.get(targetOf(`${task.proc}/fd/${descriptor}`) ?? "");
    if (sink) command.sink = sink;
    if (file instanceof PipeEnd) this.#writers.set(file.pipe, new Set(this.#writersTo(file)).add(command));
    if (!call.startsWith("write")) {
      // A program such as cat lets Linux copy a whole file, with one call or several.
      const copied = smallFile(`${task.proc}/fd/${task.argument(call === "sendfile" ? 1 : 0)}`) ?? "";
      return () => {
        if (!command.output.endsWith(String(copied))) command.output += copied;
      };
    }
    const bytes = call === "write" ? thread.read(task.argument(1), task.argument(2)) : gathered(thread);
    return (length) => {
      command.output += bytes.subarray(0, length || undefined);
    };
  }

  #measure(text: TracedText): void {
    const length = statOf(this.#root + text.path)?.size;
    if (length !== this.#lengths.get(text)) text.knownAt = ++this.#counter;
    this.#lengths.set(text, length);
  }

  #newCommand(
    { process, kernel, task }: Thread,
    words: string[],
    env: Variables,
    cwd: string,
  ): TracedCommand {
    return {
      words,
      env,
      cwd,
      startedAt: kernel.now,
      knownAt: ++this.#counter,
      lineage: lineageOf(process),
      log: targetOf(`${task.proc}/fd/2`) ?? "",
      input: "",
      output: "",
      reads: new Set(),
      writes: new Set(),
      folders: new Set(),
      ports: new Map(),
      sockets: new Set(),
      calls: new Set(),
    };
  }

  /** Linux itself serves the reads of a regular file, so the shell is taken to read all that it opens. */
  #shellReads(thread: Thread, path: string): void {
    const cwd = absolute(thread, AT_FDCWD);
    const name = isInside(cwd, path) ? relative(cwd, path) : path;
    const command = this.#newCommand(thread, ["cat", name], this.env ?? {}, cwd);
    this.events.push(command);
    this.#reads(command, path);
    for (const text of this.#unread.values()) this.#measure(text);
    const output = smallFile(this.#root + path)?.toString() ?? "";
    Object.assign(command, { output, code: 0, isCaptured: true, printedAt: ++this.#counter });
  }

  #execution(thread: Thread): (() => void) | undefined {
    const { task, process } = thread;
    const file = pathAt(thread, AT_FDCWD, task.argument(0), true);
    const words = textsAt(thread, task.argument(1));
    const env = Object.fromEntries(textsAt(thread, task.argument(2)).map((pair) => pair.split(/=(.*)/s, 2)));
    const isOwnScript =
      (isInside(this.#project, file) || VOLATILE.test(file)) && isShellScript(this.#root + file);
    if (isOwnScript || TRANSPARENT.test(basename(file))) {
      this.env ??= env;
      return undefined;
    }
    const cwd = absolute(thread, AT_FDCWD);
    const command = this.#newCommand(thread, words, env, cwd);
    // Linux itself serves the reads of a regular file.
    command.input = smallFile(`${task.proc}/fd/0`)?.toString() ?? "";
    this.#inputs.set(command, inputOf(thread));
    return () => {
      this.events.push(command);
      this.#commands.set(process, command);
      for (const path of [cwd, file]) this.#reads(command, path);
      process.onEnd = (status) => {
        command.code = status & 0x7f ? -(status & 0x7f) : status >> 8;
        if (command.isRandom && command.ports.size === 0) command.results = this.#resultsOf(command);
      };
    };
  }

  #resultsOf({ writes }: TracedCommand): TracedCommand["results"] {
    const results = new Map<string, LeftFile>();
    let room = MOST_FILE_BYTES;
    for (const path of writes) {
      const file = this.#root + resolved(this.#root, path, false);
      const stats = statOf(file);
      if (stats?.isSymbolicLink()) return undefined;
      if (!stats?.isFile()) continue;
      const bytes = smallFile(file, room);
      if (bytes === undefined) return undefined;
      room -= bytes.length;
      results.set(path, { bytes, mode: stats.mode & 0o777 });
    }
    return results;
  }

  #lookup(thread: Thread, call: string, command: TracedCommand | undefined): (() => void) | undefined {
    const width = BY_PATH.test(call) ? 1 : 2;
    const argument = (position: number): number => thread.task.argument(position);
    const pathOf = (start: number): string =>
      pathAt(thread, width === 1 ? AT_FDCWD : argument(start), argument(start + width - 1));
    // Without a path, the call is about a descriptor, such as that of the standard output.
    const path = thread.path(argument(width - 1)) && pathOf(0);
    const isOpening = call.startsWith("open");
    if (command && isOpening && /^\/dev\/u?random$/.test(path)) command.isRandom = true;
    // A program's cache would make each of its commands depend on the one before.
    const cache = `${command?.env.HOME}/.cache`;
    if (VOLATILE.test(path) || (isInside(cache, path) && !isInside(cache, this.#project))) return undefined;
    const flags = isOpening ? argument(width) : 0;
    const isLoading = isOpening && !(flags & (O_WRONLY | O_TRUNC));
    // What `mkdir -p` finds makes no difference to the script.
    const isIndifferent =
      command?.words[0] === "mkdir" && command.words.some((word) => /^-\w*p|^--p/.test(word));
    if (isLoading && !isIndifferent) this.loaded.add(path);
    if (command === undefined) {
      if (/stat|access/.test(call)) this.tested.add(path);
      if (flags & O_CREAT) return this.#redirection(path, flags);
      const isWritten = isLoading && this.#changed.has(path) && statOf(this.#root + path)?.isFile();
      return isWritten ? () => this.#shellReads(thread, path) : undefined;
    }
    this.#reads(command, path);
    if (call.startsWith("mkdir")) {
      const record = (): void => {
        command.folders.add(path);
        this.#changed.add(path);
      };
      // A folder that is left from a start by hand is missing in a fresh checkout.
      if (isIndifferent && isInside(this.#project, dirname(path))) record();
      return record;
    }
    if (!CHANGING.test(call) && !(flags & (O_WRONLY | O_RDWR | O_CREAT))) return undefined;
    const paths = /^(rename|link)/.test(call) ? [path, pathOf(width)] : [path];
    return () => {
      for (const each of paths) this.#writes(command, each);
    };
  }

  #redirection(path: string, flags: number): (() => void) | undefined {
    if (!(flags & O_TRUNC) && this.#unread.has(path)) return undefined;
    const offset = flags & O_TRUNC ? 0 : (statOf(this.#root + path)?.size ?? 0);
    const text = { path, offset, knownAt: ++this.#counter };
    return () => {
      this.events.push(text);
      this.#unread.set(path, text);
      this.#changed.add(path);
    };
  }

  #writes(command: TracedCommand, path: string): void {
    command.writes.add(path);
    this.#changed.add(path);
  }

  #reads(command: TracedCommand, path: string): void {
    command.reads.add(path);
    const unread = this.#unread.get(path);
    // A program may look at the file to which its own output goes.
    if (unread === undefined || path === command.log) return;
    this.#unread.delete(path);
    this.#measure(unread);
    const bytes = smallFile(this.#root + path, MOST_FILE_BYTES);
    if (bytes !== undefined) Object.assign(unread, contentOf(bytes.subarray(unread.offset)));
    else unread.isTooLarge = (this.#lengths.get(unread) ?? 0) > MOST_FILE_BYTES;
  }

  #socketCall(thread: Thread, call: string, command: TracedCommand): (() => void) | undefined {
    const { task, kernel } = thread;
    const socket = thread.file(task.argument(0));
    if (call === "listen")
      return () => {
        const port = socket instanceof TcpSocket && socket.name.readUInt16BE(2);
        if (!port || kernel.computer.wire.addresses.isEphemeral(kernel.runtime.node, port)) return;
        command.ports.set(socket.name.toString("hex"), { port, openedAt: kernel.now });
        this.#listeners.set(port, command);
      };
    const name = thread.read(task.argument(1), task.argument(2));
    const isUnix = name.readUInt16LE() === AF_UNIX && name[2] !== 0;
    const path = isUnix ? pathAt(thread, AT_FDCWD, task.argument(1) + 2) : undefined;
    if (call === "bind") {
      if (path === undefined) return undefined;
      command.reads.add(path);
      command.sockets.add(path);
      return () => this.#listeners.set(path, command);
    }
    // A connection that does not block has no result yet.
    const listener = this.#listeners.get(path ?? (socket instanceof TcpSocket ? name.readUInt16BE(2) : ""));
    if (listener !== undefined && listener !== command) command.calls.add(listener);
    if (listener !== undefined && path !== undefined) command.reads.add(path);
    return undefined;
  }
}

function inputOf(thread: Thread): unknown {
  return unlessThrown(() => thread.file(0));
}

/** The fields of a TracedText that has these bytes. */
export function contentOf(bytes: Buffer): Pick<TracedText, "text" | "isBase64"> {
  return isUtf8(bytes) && !bytes.includes(0)
    ? { text: bytes.toString() }
    : { text: bytes.toString("base64"), isBase64: true };
}

function lineageOf({ parent, pid }: Process): number[] {
  return [...(parent ? lineageOf(parent) : []), pid];
}

/** The bytes of the present call of `writev`. */
function gathered(thread: Thread): Buffer {
  const count = thread.task.argument(2);
  const vectors = thread.read(thread.task.argument(1), 16 * count);
  const partAt = (at: number): Buffer => thread.read(longAt(vectors, at), longAt(vectors, at + 8));
  return Buffer.concat(Array.from({ length: count }, (_, i) => partAt(16 * i)));
}

function smallFile(file: string, most = MOST_BYTES): Buffer | undefined {
  const stats = unlessThrown(() => fs.statSync(file));
  return stats?.isFile() && stats.size <= most ? unlessThrown(() => fs.readFileSync(file)) : undefined;
}

/** The texts of a list of pointers that ends with a null pointer. */
function textsAt(thread: Thread, address: number): string[] {
  const texts: string[] = [];
  const bytes = Buffer.alloc(MOST_BYTES / 2);
  for (let at = address; longAt(thread.read(at, 8), 0) !== 0; at += 8) {
    thread.task.read(longAt(thread.read(at, 8), 0), bytes);
    texts.push(bytes.toString("utf8", 0, bytes.indexOf(0)));
  }
  return texts;
}

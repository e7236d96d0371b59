/**
 * The line of a Go program behind a request, from the stacks of its goroutines when it is written. gRPC and net/http
 * write from a goroutine of their own, so the caller is the one that waits in such a call.
 */
import { readFileSync, readlinkSync } from "node:fs";
import { isAbsolute } from "node:path";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { CallSite } from "../../../../core/cluster/call-site.ts";
import type { Decoded } from "../../../../core/cluster/traffic/decoded.ts";
import type { MessageFields } from "../../../../core/result.ts";
import { long } from "../../../elf.ts";
import { type Caller, type Locate, MOST_CALLERS, Sources } from "../../sources.ts";
import type { Task } from "../kernel/machine.ts";
import { type Frame, GoBinary } from "./binary.ts";
import { isWatchOf, watchedKey } from "./etcd-client.ts";

/** Offsets in a goroutine: the top of its stack, and its saved registers. */
const G = { top: 8, sp: 56, pc: 64, bytes: 72 };
const MOST_GOROUTINES = 2_000;
const LARGEST_STACK = 1024 * 1024;
/** In the module cache, vendored, in a GOPATH, or generated. */
const LIBRARY = /@v\d|(?:^|\/)vendor\/|\/src\/[\w-]+\.[\w.-]+\/|\.pb\.go$/;

/** The root of a module in the module cache, or of a repository in a GOPATH. */
const MODULE = /^.*@v\d[^/]*\/|^.*\/src\/[\w-]+\.[\w.-]+\/(?:[^/]+\/){1,2}/;

/** The servers of net/http and of gRPC call their handlers from these. */
const HANDLER = /^net\/http\.serverHandler\.ServeHTTP$|grpc\.\(\*Server\)\.handleStream$/;
/** A thread's running goroutine is so far from its thread pointer. */
const CURRENT = -8;

/** A function on a goroutine's stack. */
interface Activation extends Frame {
  /** Of a call that opens a watch: its key. */
  readonly watches: string | undefined;
}

interface Goroutine {
  readonly address: number;
  /** Innermost first. */
  readonly stack: readonly Activation[];
}

type Memory = (address: number, length: number) => Buffer;

export class GoSites {
  readonly #node: string;
  readonly #binaries = new Map<string, GoBinary | undefined>();
  readonly #sources = new Sources();
  /** The folder of the main package's module, if that lies among the libraries; or else "". */
  #application: string | undefined;

  constructor(node: string) {
    this.#node = node;
  }

  /** Undefined unless it is a Go program whose stacks can be read. */
  read(task: Task): Locate | undefined {
    return unlessThrown(() => {
      const binary = this.#binaryOf(task);
      const all = binary && goroutinesOf(memoryOf(task), binary);
      this.#application ??= all && applicationOf(all.map(({ stack }) => stack));
      return all && ((request, fields) => this.#callerOf(request, fields, all));
    });
  }

  /** The strand that reads a request or writes a response. */
  serving(task: Task): string | undefined {
    return unlessThrown(() => {
      const [binary, memory] = [this.#binaryOf(task), memoryOf(task)];
      return (
        binary &&
        this.#strandOf(goroutineAt(long(memory(task.threadPointer + CURRENT, 8), 0), memory, binary))
      );
    });
  }

  /** The runtime uses an address again, so the function with which it began is part of the name. */
  #strandOf({ address, stack }: Goroutine): string | undefined {
    return stack.length < 2 ? undefined : `${this.#node} ${address} ${stack.at(-2)?.name}`;
  }

  #binaryOf({ proc }: Task): GoBinary | undefined {
    const path = readlinkSync(`${proc}/exe`);
    // Any other program throws, and is not read again.
    if (!this.#binaries.has(path))
      this.#binaries.set(path, undefined).set(path, new GoBinary(readFileSync(`${proc}/exe`)));
    return this.#binaries.get(path);
  }

  /** It says only what all goroutines in such a call agree on. */
  #callerOf(request: Decoded, fields: MessageFields | undefined, all: readonly Goroutine[]): Caller {
    const calling = all.flatMap(({ address, stack }) => {
      const call = stack.findIndex(({ name, watches }) => isWatchOf(watches, fields) ?? makes(name, request));
      return call < 0 ? [] : { address, stack: stack.slice(call) };
    });
    const [first] = calling;
    if (first === undefined) return {};
    const [chain = [], ...others] = calling.map(({ stack }) => this.#ownLines(stack));
    const fork = chain.findIndex((site, i) => others.some((other) => other[i] !== site));
    const [site, ...callers] = fork < 0 ? chain : chain.slice(0, fork);
    return {
      site: site && callers.length > 0 ? { ...site, callers: callers.slice(0, MOST_CALLERS) } : site,
      strand: others.length === 0 ? this.#strandOf(first) : undefined,
      isAsked: calling.every(({ stack }) => stack.some(({ name }) => HANDLER.test(name))),
    };
  }

  #ownLines(stack: readonly Frame[]): CallSite[] {
    const positions = stack.flatMap((frame) => frame.positions);
    // Every stack ends in the runtime, which shows where the standard library is.
    const standard = positions.at(-1)?.file.replace(/runtime\/[^/]+$/, "") ?? "";
    return positions
      .filter(({ file }) => isAbsolute(file) && !file.startsWith(standard))
      .filter(({ file }) => !LIBRARY.test(file.replace(this.#application || `${process.cwd()}/`, "")))
      .map(({ file, line }) => this.#sources.site(file, line))
      .filter(({ text }) => text !== "");
  }
}

/** Undefined until `main` has begun. */
function applicationOf(stacks: readonly (readonly Frame[])[]): string | undefined {
  const file = stacks
    .flat()
    .find(({ name }) => name === "main.main")
    ?.positions.at(-1)?.file;
  return file && ((LIBRARY.test(file.replace(`${process.cwd()}/`, "")) && MODULE.exec(file)?.[0]) || "");
}

function makes(name: string, { protocol, operation }: Decoded): boolean {
  // The generated stub of KV/Range is (*kVClient).Range.
  if (protocol === "grpc")
    return name.toLowerCase().endsWith(`(*${operation.toLowerCase().replace("/", "client).")}`);
  return name === (protocol === "http" ? "net/http.(*Transport).roundTrip" : "net.(*netFD).Write");
}

function memoryOf(task: Task): Memory {
  return (address, length) => {
    const bytes = Buffer.alloc(length);
    task.read(address, bytes);
    return bytes;
  };
}

function goroutinesOf(memory: Memory, binary: GoBinary): Goroutine[] | undefined {
  const slice = memory(binary.goroutines, 16);
  const length = long(slice, 8);
  if (length > MOST_GOROUTINES) return undefined;
  const pointers = memory(long(slice, 0), 8 * length);
  return Array.from({ length }, (_, i) => goroutineAt(long(pointers, 8 * i), memory, binary));
}

function goroutineAt(address: number, memory: Memory, binary: GoBinary): Goroutine {
  const goroutine = memory(address, G.bytes);
  const sp = long(goroutine, G.sp);
  const size = long(goroutine, G.top) - sp;
  const isReadable = size > 0 && size <= LARGEST_STACK;
  return {
    address,
    stack: isReadable ? unwound(binary, long(goroutine, G.pc), memory(sp, size), memory) : [],
  };
}

function unwound(binary: GoBinary, pc: number, stack: Buffer, memory: Memory): Activation[] {
  const frames: Activation[] = [];
  // A return address belongs to the instruction after the call.
  for (let [frame, at] = [binary.frameAt(pc - 1), 0]; frame !== undefined && frame.size >= 0; at += 8) {
    at += frame.size;
    // Its arguments follow the return address.
    frames.push({ ...frame, watches: watchedKey(frame.name, stack, at + 8, memory) });
    if (frame.name === "runtime.goexit") return frames;
    frame = at + 8 <= stack.length ? binary.frameAt(long(stack, at) - 1) : undefined;
  }
  return [];
}

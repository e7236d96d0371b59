/**
 * The line of a Python program behind a write, from the stack of the thread that writes. While a coroutine runs, those
 * that await it are on that stack too.
 */

import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { basename } from "node:path";
import { unlessThrown } from "../../../../core/attempt.ts";
import { sourceOf } from "../../../services/image/tree.ts";
import type { Project } from "../../../services/start/project.ts";
import { type Caller, type Locate, MOST_CALLERS, Sources } from "../../sources.ts";
import type { Task } from "../kernel/machine.ts";
import { type Frame, Interpreter } from "./interpreter.ts";

const PACKAGE = /^(.*\/(?:site|dist)-packages)\/(\w+)/;
const STANDARD = /^<|\/lib(?:64)?\/python3\.\d+\/(?!(?:site|dist)-packages\/)/;
/** Below these lies the line that has started an event loop or a server, and which has no part in what they run. */
const DISPATCHER = /\/python3\.\d+\/(?:asyncio\/(?:events|runners)|socketserver)\.py$/;
/** An event loop runs many tasks in one thread. Its own callbacks belong to none of them. */
const LOOP = /\/python3\.\d+\/asyncio\/(?:events|runners)\.py$/;
const ASYNCIO = /\/python3\.\d+\/asyncio\//;
const THREADING = /\/python3\.\d+\/threading\.py$/;

export class PythonSites {
  /** By process and program. */
  readonly #interpreters = new Map<string, Interpreter | undefined>();
  readonly #sources = new Sources();
  readonly #directory: string;
  readonly #project: string;
  readonly #image: Project["image"];
  #hasOwnCode = false;
  /** Whether the application is its own server, so that its threads need not be in the background. */
  #servesInOwnThreads = false;

  /** The node's `directory` shows the files of the `project`. */
  constructor(directory: string, project: Project) {
    this.#directory = `${directory}/`;
    this.#project = `${project.folder}/`;
    this.#image = project.image;
  }

  /** Undefined unless it is a Python program whose stack can be read. */
  read(task: Task): Locate | undefined {
    const caller = this.#callerIn(task, false);
    return caller && (() => caller);
  }

  /** The strand that reads a request or writes a response. */
  serving(task: Task): string | undefined {
    return this.#callerIn(task, true)?.strand;
  }

  #callerIn(task: Task, isServing: boolean): Caller | undefined {
    return unlessThrown(() => {
      const key = `${task.proc} ${readlinkSync(`${task.proc}/exe`)}`;
      if (!this.#interpreters.has(key)) this.#interpreters.set(key, Interpreter.of(task));
      const stack = this.#interpreters.get(key)?.stackOf(task);
      return stack && this.#callerOf(stack, task, isServing);
    });
  }

  #callerOf(whole: readonly Frame[], task: Task, isServing: boolean): Caller {
    const end = whole.findIndex(({ file }) => DISPATCHER.test(file));
    const stack = end < 0 ? whole : whole.slice(0, end);
    const own = this.#ownFrames(stack, task);
    const sites = own.flatMap(({ file, line }) => {
      const number = line();
      const path = file.startsWith(this.#directory)
        ? this.#project + file.slice(this.#directory.length)
        : ((this.#image && sourceOf(this.#image, file)) ?? file);
      return number === undefined ? [] : this.#sources.site(path, number);
    });
    const [site, ...callers] = new Set(sites);
    // Such a thread runs a function of the application, with no server beneath it.
    const root = whole.findLast(({ file }) => !THREADING.test(file));
    const isOwnThread = end < 0 && root !== whole.at(-1) && root === own.at(-1) && root !== undefined;
    const chain = site && callers.length > 0 ? { ...site, callers: callers.slice(0, MOST_CALLERS) } : site;
    this.#servesInOwnThreads ||= isOwnThread && isServing;
    const isBackground = isOwnThread ? () => !this.#servesInOwnThreads : undefined;
    return { site: chain, strand: strandOf(whole, task), isBackground };
  }

  /** Those outside packages; or if the program has shown none, those of the package that its command names. */
  #ownFrames(stack: readonly Frame[], task: Task): Frame[] {
    // A package's script in bin/ has no suffix.
    const own = stack.filter(
      ({ file }) => file.endsWith(".py") && !PACKAGE.test(file) && !STANDARD.test(file),
    );
    this.#hasOwnCode ||= own.length > 0;
    if (this.#hasOwnCode) return own;
    const name = applicationOf(task, new Set(stack.flatMap(({ file }) => PACKAGE.exec(file)?.[1] ?? [])));
    return name === undefined ? [] : stack.filter(({ file }) => PACKAGE.exec(file)?.[2] === name);
  }
}

/** A thread, a greenlet or a task is known by its outermost frame. */
function strandOf(stack: readonly Frame[], { proc }: Task): string | undefined {
  const loop = stack.findIndex(({ file }) => LOOP.test(file));
  const root = loop < 0 ? stack.at(-1) : stack[loop - 1];
  return root && !ASYNCIO.test(root.file) ? `${proc} ${root.id}` : undefined;
}

/** The package of a word such as `shop.wsgi:app`, or else the last that the command names in one of these folders. */
function applicationOf({ proc }: Task, folders: ReadonlySet<string>): string | undefined {
  const words = readFileSync(`${proc}/cmdline`, "utf8").split("\0").toReversed();
  const [served] = words.flatMap((word) => /^([a-z_]\w*)[\w.]*:[a-z_]/i.exec(word)?.[1] ?? []);
  const names = words.flatMap((word) => /^\w+/.exec(basename(word).replaceAll("-", "_")) ?? []);
  const isInstalled = (name: string): boolean =>
    [...folders].some((folder) => existsSync(`${folder}/${name}`) || existsSync(`${folder}/${name}.py`));
  return served ?? names.find(isInstalled);
}

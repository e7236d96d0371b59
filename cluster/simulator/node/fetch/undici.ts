/**
 * The library behind `fetch`. Node's own instance of undici has one pool of connections and one timer for the whole
 * process, so each event loop gets an instance of its own, from the source that Node carries.
 */
import { createRequire } from "node:module";
import { Script } from "node:vm";
import type { Method } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import { NeverFinalizes, StrongRef } from "../realm.ts";
import { type ResponseParts, readBufferedBodies } from "./response.ts";

export interface Undici {
  readonly exports: { readonly fetch: Method; readonly [name: string]: unknown };
  /** Undefined if this version of undici has other parts. */
  readonly parts: Parts | undefined;
  /** The pool that it starts with, unless the program had set one. */
  readonly agent: Dispatcher | undefined;
}

export interface Dispatcher {
  dispatch(options: object, handler: Handler): boolean;
}

export interface Controller {
  /** Of the response. Names and values alternate. */
  readonly rawHeaders: readonly Buffer[];
  abort(reason: unknown): void;
}

/** What a dispatcher tells about one request. */
export interface Handler {
  onRequestStart(controller: Controller): void;
  onResponseStart(controller: Controller, status: number, headers: object, statusText: string): void;
  onResponseData(controller: Controller, chunk: Buffer): void;
  onResponseEnd(controller: Controller): void;
  onResponseError(controller: Controller, error: unknown): void;
}

/** What undici's bundle does not export. */
export interface Parts extends ResponseParts {
  readonly Agent: new () => Dispatcher;
  getGlobalDispatcher(): Dispatcher;
  setGlobalDispatcher(dispatcher: Dispatcher): void;
  getGlobalOrigin(): URL | undefined;
  requestBadPort(request: { readonly urlList: readonly URL[] }): "allowed" | "blocked";
  resetTimers(): void;
}

/** The globals that come from undici. */
export const FETCH_CLASSES = [
  "Headers",
  "Request",
  "Response",
  "FormData",
  "WebSocket",
  "EventSource",
  "CloseEvent",
  "ErrorEvent",
  "MessageEvent",
];

const SOURCE = "internal/deps/undici/undici";
/** The versions that cluster/simulator/node/testdata/conformance/fetch.mjs has been compared on. */
const KNOWN_VERSIONS = /^8\.(1[4-9]|[2-9]\d)\./;
/** Runs in the scope of the bundle. */
const GET_PARTS = `try {
  const { Response, makeResponse, fromInnerResponse } = require_response();
  return {
    Response, makeResponse, fromInnerResponse, getGlobalDispatcher, setGlobalDispatcher,
    Agent: require_agent(),
    getGlobalOrigin: require_global().getGlobalOrigin,
    requestBadPort: require_util2().requestBadPort,
    resetTimers: require_timers().reset,
  };
} catch {}`;
/** Where undici keeps its pool for all of its copies in one realm. */
const SHARED = ["globalDispatcher.1", "globalDispatcher.2"].map((name) => Symbol.for(`undici.${name}`));
let script: Script | undefined;
/** That of the clients of an earlier run. The engine has optimized its code, and would start anew with another. */
let spare: Undici | undefined;

export function undiciOf(loop: EventLoop): Undici {
  return loop.local(acquire);
}

function acquire(loop: EventLoop): Undici {
  if (loop.globals !== globalThis) return load(loop, loop.globals);
  const undici = spare ?? load(loop, withoutPool());
  spare = undefined;
  loop.handles.add({
    holds: () => false,
    release: () =>
      loop.surroundings.scheduler.later(() => {
        if (undici.parts !== undefined) spare = reset(undici, undici.parts);
      }),
  });
  return undici;
}

/** Makes it forget its run. */
function reset(undici: Undici, parts: Parts): Undici {
  const agent = new parts.Agent();
  parts.resetTimers();
  parts.setGlobalDispatcher(agent);
  return { ...undici, agent };
}

function load(loop: EventLoop, globals: object): Undici {
  script ??= compile();
  const module = { exports: {} as Undici["exports"] };
  const instantiate = loop.evaluate(script) as (...args: unknown[]) => Parts | undefined;
  const require = createRequire(import.meta.url);
  const parts = instantiate(module.exports, require, module, globals, StrongRef, NeverFinalizes);
  const { exports } = module;
  if (parts === undefined || Object.values(parts).some((part) => typeof part !== "function"))
    return { exports, parts: undefined, agent: undefined };
  readBufferedBodies(parts, loop.globals);
  const agent = parts.getGlobalDispatcher();
  return { exports, parts, agent: agent instanceof parts.Agent ? agent : undefined };
}

function compile(): Script {
  const { binding } = process as unknown as { binding(name: string): { readonly [id: string]: string } };
  const ending = KNOWN_VERSIONS.test(process.versions.undici ?? "") ? GET_PARTS : "";
  return new Script(
    `(function (exports, require, module, globalThis, WeakRef, FinalizationRegistry) {${binding("natives")[SOURCE]}\n${ending}})`,
    { filename: `node:${SOURCE}` },
  );
}

function withoutPool(): object {
  const shadows = SHARED.map((key) => [key, { value: undefined, writable: true, configurable: true }]);
  return Object.create(globalThis, {
    ...Object.fromEntries(shadows),
    FinalizationRegistry: { value: NeverFinalizes },
  });
}

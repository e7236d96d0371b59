/**
 * Node's modules as one guest sees them. Most are Node's own, patched in place where they need it. Each guest gets a
 * copy of their exports, so what it assigns there ends with it. A module that is not listed is refused.
 */

import assert from "node:assert";
import crypto from "node:crypto";
import { EventEmitter } from "node:events";
import http from "node:http";
import { createRequire } from "node:module";
import util from "node:util";
import v8 from "node:v8";
import vm from "node:vm";
import { fsConstants, osConstants } from "../files/constants.ts";
import { childProcessOf, clusterOf } from "./children/modules.ts";
import type { Method } from "./current.ts";
import { createFs } from "./fs/index.ts";
import type { Guest } from "./guest.ts";
import { osOf } from "./os.ts";
import { domainOf, hookOf } from "./patches/async-hooks.ts";
import { getRandomValues } from "./patches/crypto.ts";
import { REPLACE } from "./patches/refusals.ts";
import { fileURLToPath, pathToFileURL } from "./paths.ts";
import { perfHooksOf } from "./performance.ts";
import { Realm } from "./realm.ts";
import { patchAtomics } from "./threads/atomics.ts";
import { workerThreadsOf } from "./threads/module.ts";
import { portsOf } from "./threads/ports.ts";
import { deprecateOf } from "./warnings.ts";

const real = createRequire(import.meta.url) as (name: string) => object;
const COMPARISONS = ["deepStrictEqual", "notDeepStrictEqual", "partialDeepStrictEqual"];

/** They compute, or are patched in place. */
const PLAIN = new Set(
  `_http_agent _http_client _http_common _http_incoming _http_outgoing _http_server _stream_duplex _stream_passthrough
  _stream_readable _stream_transform _stream_writable buffer dgram diagnostics_channel dns
  dns/promises events http2 https punycode querystring readline readline/promises stream stream/consumers
  stream/promises stream/web string_decoder timers timers/promises tls util/types`.split(/\s+/),
);

/** What replaces exports of Node's module. */
const CHANGED: { readonly [name: string]: (guest: Guest) => object } = {
  async_hooks: (guest) => ({ createHook: (callbacks: object) => hookOf(guest, callbacks) }),
  crypto: () => ({ getRandomValues }),
  http: (guest) => ({
    get globalAgent() {
      return guest.agent;
    },
    set globalAgent(agent) {
      guest.agent = http.globalAgent = agent;
    },
  }),
  inspector: (guest) => ({
    ...refusing(guest, "inspector", ["open", "waitForDebugger"], REPLACE),
    // Error reporters make a session that they use only if they are configured to.
    Session: class Session extends EventEmitter {
      readonly post = refuserOf(guest, "inspector.Session", REPLACE);
      connect(): void {}
      connectToMainThread(): void {}
      disconnect(): void {}
    },
  }),
  net: (guest) => refusing(guest, "net", ["BoundSocket"], "give the address to listen or connect"),
  os: osOf,
  path: pathOf,
  perf_hooks: (guest) => guest.local(perfHooksOf),
  tty: (guest) => ({
    ...refusing(guest, "tty", ["ReadStream", "WriteStream"], REPLACE),
    isatty: () => false,
  }),
  url: (guest) => ({
    fileURLToPath,
    pathToFileURL: (path: string, options?: { windows?: boolean }) =>
      pathToFileURL(path.startsWith("/") || options?.windows ? path : `${guest.cwd}/${path}`, options),
  }),
  util: (guest) => ({
    deprecate: deprecateOf(guest),
    isDeepStrictEqual: acrossRealms(guest, util.isDeepStrictEqual as Method),
    parseArgs: (config: object) =>
      guest.adopt(
        util.parseArgs({ args: guest.process.argv.slice("file" in guest.command.main ? 2 : 1), ...config }),
      ),
  }),
  v8: (guest) => ({
    deserialize: (bytes: Buffer) => guest.adopt(v8.deserialize(bytes)),
    getHeapStatistics: () => ({
      total_heap_size: 32e6,
      used_heap_size: 16e6,
      heap_size_limit: guest.heapLimit,
    }),
    getHeapSpaceStatistics: () => [],
    setFlagsFromString: (flags: string) =>
      guest.ignore(`V8's option ${flags}`, "it has an effect only on a real backend"),
  }),
  vm: vmOf,
  worker_threads: workerThreadsOf,
  zlib: (guest) => refusing(guest, "zlib", ["ZipFile", "zipFiles"], "use ZipBuffer and fs"),
};

/** Nothing of Node's module is left. */
const REPLACED: { readonly [name: string]: (guest: Guest) => unknown } = {
  assert: (guest) => guest.local(assertOf),
  "assert/strict": (guest) => Reflect.get(guest.local(assertOf), "strict"),
  child_process: childProcessOf,
  cluster: clusterOf,
  console: (guest) => guest.globals.console,
  constants: () => {
    const { dlopen, errno, priority, signals } = osConstants;
    return { ...dlopen, ...errno, ...priority, ...signals, ...fsConstants, ...crypto.constants };
  },
  domain: domainOf,
  "inspector/promises": (guest) => guest.loader.builtin("inspector"),
  fs: (guest) => guest.local(createFs).fs,
  "fs/promises": (guest) => guest.local(createFs).promises,
  module: (guest) => guest.loader.Module,
  "path/posix": (guest) => guest.loader.builtin("path"),
  "path/win32": () => real("node:path/win32"),
  process: (guest) => guest.process,
  sys: (guest) => guest.loader.builtin("util"),
};

/** Libraries import these for features that a server does not use. Node's own have effects as they load. */
const UNUSABLE: { readonly [name: string]: readonly string[] } = {
  repl: ["start", "REPLServer", "Recoverable"],
  sqlite: ["DatabaseSync", "StatementSync", "backup"],
  trace_events: ["createTracing", "getEnabledCategories"],
  wasi: ["WASI"],
};

/** `name` is without "node:". */
export function builtinOf(guest: Guest, name: string): unknown {
  const replaced = REPLACED[name];
  if (replaced !== undefined) return replaced(guest);
  const unusable = UNUSABLE[name];
  if (unusable !== undefined)
    return Object.fromEntries(unusable.map((each) => [each, refuserOf(guest, `${name}.${each}`, REPLACE)]));
  const changes = CHANGED[name]?.(guest);
  if (changes === undefined && !PLAIN.has(name)) guest.refuse(`the module node:${name}`, REPLACE);
  const exports = real(`node:${name}`);
  if (typeof exports === "function") return exports;
  const properties = {
    ...Object.getOwnPropertyDescriptors(exports),
    ...Object.getOwnPropertyDescriptors(changes ?? {}),
  };
  return Object.create(Object.getPrototypeOf(exports), properties);
}

/** The globals that differ from guest to guest. */
export function defineGlobals(guest: Guest): void {
  const { realm } = guest;
  realm.define("process", guest.process);
  // The last three only speak to a profiler.
  const { Console, profile, profileEnd, timeStamp } = console;
  realm.define("console", Object.assign(guest.console, { Console, profile, profileEnd, timeStamp }));
  for (const name of ["performance", "PerformanceObserver"] as const)
    realm.defineLazily(name, () => guest.local(perfHooksOf)[name]);
  for (const name of ["MessageChannel", "MessagePort", "BroadcastChannel"] as const)
    realm.defineLazily(name, () => guest.local(portsOf)[name]);
  patchAtomics(guest);
}

function refuserOf(guest: Guest, what: string, remedy: string): Method {
  return function refused() {
    guest.refuse(what, remedy);
  };
}

/** Functions that refuse to be called or constructed. To import or extend them is harmless. */
function refusing(guest: Guest, module: string, names: readonly string[], remedy: string): object {
  const refuser = (name: string): Method => refuserOf(guest, `${module}.${name}`, remedy);
  const exports = real(`node:${module}`);
  const withStatics = (name: string): Method => {
    const original = Reflect.get(exports, name);
    const statics = Object.getOwnPropertyNames(original).filter((key) => typeof original[key] === "function");
    return Object.assign(refuser(name), Object.fromEntries(statics.map((key) => [key, refuser(name)])));
  };
  return Object.fromEntries(names.filter((name) => name in exports).map((name) => [name, withStatics(name)]));
}

/** Node's functions would ask the real process for its working directory. */
function pathOf(guest: Guest): object {
  const { posix } = real("node:path") as typeof import("node:path");
  const resolve = (...parts: string[]): string => posix.resolve(guest.cwd, ...parts);
  return {
    ...posix,
    resolve,
    relative: (from: string, to: string) => posix.relative(resolve(from), resolve(to)),
    parse: (path: string) => guest.adopt(posix.parse(path)),
    get posix() {
      return guest.loader.builtin("path");
    },
  };
}

function acrossRealms(guest: Guest, compare: Method): Method {
  return (...args) => guest.realm.alike(args.slice(0, 2), () => compare(...args));
}

/** Strict comparisons look at prototypes. */
function assertOf(guest: Guest): object {
  const bridged = (module: object, names: readonly string[], rest: object): object => {
    const present = names.filter((name) => name in module);
    const own = Object.fromEntries(
      present.map((name) => [name, acrossRealms(guest, Reflect.get(module, name))]),
    );
    Object.assign(own, rest);
    return new Proxy(module, {
      get: (target, name) => (Object.hasOwn(own, name) ? own[name as string] : Reflect.get(target, name)),
    });
  };
  return bridged(assert, COMPARISONS, {
    strict: bridged(assert.strict, [...COMPARISONS, "deepEqual", "notDeepEqual"], {}),
  });
}

/** "This context" is the guest's, and new ones have its clock and randomness. */
function vmOf(guest: Guest): object {
  const createContext = (...args: Parameters<typeof vm.createContext>): vm.Context => {
    const isNew = args[0] === undefined || typeof args[0] !== "object" || !vm.isContext(args[0]);
    const context = vm.createContext(...args);
    if (isNew)
      Realm.virtualize(vm.runInContext("globalThis", context), () => guest.random(), guest.process.env.TZ);
    return context;
  };
  class Script extends vm.Script {
    override runInThisContext(options?: vm.RunningScriptOptions): unknown {
      return this.runInContext(guest.realm.context, options);
    }

    override runInNewContext(sandbox?: vm.Context, options?: vm.RunningScriptOptions): unknown {
      return this.runInContext(createContext(sandbox), options);
    }
  }
  return {
    Script,
    createContext,
    runInThisContext: (code: string, options?: object) => vm.runInContext(code, guest.realm.context, options),
    runInNewContext: (code: string, sandbox?: vm.Context, options?: object) =>
      vm.runInContext(code, createContext(sandbox), options),
    compileFunction: (code: string, parameters?: string[], options?: object) =>
      vm.compileFunction(code, parameters, { parsingContext: guest.realm.context, ...options }),
  };
}

/**
 * Node's modules as one guest sees them: the imitations, which the review completes. Each guest gets exports of its
 * own, so what it assigns there ends with it.
 */

import assert from "node:assert";
import crypto from "node:crypto";
import dns from "node:dns";
import { EventEmitter } from "node:events";
import http from "node:http";
import net from "node:net";
import { posix } from "node:path";
import util from "node:util";
import v8 from "node:v8";
import vm from "node:vm";
import { fsConstants, osConstants } from "../files/constants.ts";
import { childProcessOf, clusterOf } from "./children/modules.ts";
import type { Method } from "./current.ts";
import { createFs } from "./fs/index.ts";
import { DatedFile } from "./globals.ts";
import type { Guest } from "./guest.ts";
import { osOf } from "./os.ts";
import { domainOf, hookOf } from "./patches/async-hooks.ts";
import { getRandomValues } from "./patches/crypto.ts";
import { CLASS_MODULES } from "./patches/refusals.ts";
import { fileURLToPath, pathToFileURL } from "./paths.ts";
import { perfHooksOf } from "./performance.ts";
import { zeroed } from "./process.ts";
import { defineLazily, Realm } from "./realm.ts";
import { REPLACE, realModule, refuser, withReviewed } from "./review/exports.ts";
import { REVIEWS } from "./review/list.ts";
import { namesOf } from "./review/names.ts";
import { workerThreadsOf } from "./threads/module.ts";
import { deprecateOf } from "./warnings.ts";

type Imitations = { readonly [module: string]: (guest: Guest) => object };

/** The exports that the review lists as imitated. */
const IMITATIONS: Imitations = {
  _http_agent: (guest) => ({ globalAgent: guest.agent }),
  assert: (guest) => assertOf(guest, assert),
  "assert/strict": (guest) => assertOf(guest, assert.strict),
  async_hooks: (guest) => ({ createHook: (callbacks: object) => hookOf(guest, callbacks) }),
  buffer: () => ({ File: DatedFile }),
  child_process: childProcessOf,
  cluster: clusterOf,
  constants: () => {
    const { dlopen, errno, priority, signals } = osConstants;
    return { ...dlopen, ...errno, ...priority, ...signals, ...fsConstants, ...crypto.constants };
  },
  crypto: () => ({ getRandomValues, prng: crypto.randomBytes, rng: crypto.randomBytes }),
  dns: (guest) => ({ ...guest.local(resultOrderOf) }),
  "dns/promises": (guest) => ({ ...guest.local(resultOrderOf) }),
  domain: domainOf,
  fs: (guest) => guest.local(createFs).fs,
  "fs/promises": (guest) => guest.local(createFs).promises,
  http: (guest) => ({
    get globalAgent() {
      return guest.agent;
    },
    set globalAgent(agent) {
      guest.agent = http.globalAgent = agent;
    },
    get CloseEvent() {
      return guest.globals.CloseEvent;
    },
    get MessageEvent() {
      return guest.globals.MessageEvent;
    },
    get WebSocket() {
      return guest.globals.WebSocket;
    },
  }),
  inspector: (guest) => ({
    url() {},
    close() {},
    // Error reporters make a session that they use only if they are configured to.
    Session: class Session extends EventEmitter {
      readonly post = refuser(guest, "inspector.Session");
      connect(): void {}
      connectToMainThread(): void {}
      disconnect(): void {}
    },
  }),
  net: () => ({
    ...settingOf(net, "DefaultAutoSelectFamily"),
    ...settingOf(net, "DefaultAutoSelectFamilyAttemptTimeout"),
  }),
  os: osOf,
  path: pathOf,
  perf_hooks: (guest) => ({ ...guest.local(perfHooksOf) }),
  test: (guest) => refuser(guest, "the module node:test"),
  tty: () => ({ isatty: () => false }),
  url: (guest) => ({
    fileURLToPath,
    pathToFileURL: (path: string, options?: { windows?: boolean }) =>
      pathToFileURL(path.startsWith("/") || options?.windows ? path : `${guest.cwd}/${path}`, options),
  }),
  util: (guest) => ({
    deprecate: deprecateOf(guest),
    isDeepStrictEqual: acrossRealms(guest, util.isDeepStrictEqual as Method),
    isPartialDeepStrictEqual: acrossRealms(guest, Reflect.get(util, "isPartialDeepStrictEqual")),
    styleText: (...[format, text, options]: Parameters<typeof util.styleText>) =>
      util.styleText(format, text, { stream: guest.process.stdout, ...options }),
    parseArgs: (config: object) =>
      guest.adopt(
        util.parseArgs({ args: guest.process.argv.slice("file" in guest.command.main ? 2 : 1), ...config }),
      ),
  }),
  v8: (guest) => ({
    deserialize: (bytes: Buffer) => guest.adopt(v8.deserialize(bytes)),
    getHeapStatistics: () => ({
      ...zeroed(v8.getHeapStatistics()),
      total_available_size: guest.heapLimit - 16e6,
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
};

/** Modules that the guest has in any case, or under another name. */
const EXISTING: Imitations = {
  console: (guest) => guest.console,
  "inspector/promises": (guest) => guest.loader.builtin("inspector") as object,
  module: (guest) => guest.loader.Module,
  "path/posix": (guest) => guest.loader.builtin("path") as object,
  process: (guest) => guest.process,
  sys: (guest) => guest.loader.builtin("util") as object,
};

/** `name` is without "node:". */
export function builtinOf(guest: Guest, name: string): object {
  if (!Object.hasOwn(REVIEWS, name)) guest.refuse(`the module node:${name}`, REPLACE);
  if (CLASS_MODULES.includes(name)) return realModule(name);
  const existing = EXISTING[name]?.(guest);
  if (existing !== undefined) return existing;
  const exports = withReviewed(guest, name, IMITATIONS[name]?.(guest) ?? {});
  // Such as `dns.promises`, which is the module `dns/promises`.
  const [parent] = name.split("/");
  for (const key of Object.keys(exports))
    if (Object.hasOwn(REVIEWS, `${parent}/${key}`))
      defineLazily(exports, key, () => guest.loader.builtin(`node:${parent}/${key}`));
  return exports;
}

/**
 * The functions `getNAME` and `setNAME` of a setting that Node keeps for the whole process, and that chooses among the
 * addresses of a name. A guest's names have one address each, so the setting only has to be remembered.
 */
function settingOf(module: object, name: string): object {
  const [get, set] = ["get", "set"].map((verb) => Reflect.get(module, verb + name)) as [Method, Method];
  const usual = get();
  let own = usual;
  return {
    [`get${name}`]: () => own,
    [`set${name}`](value: unknown) {
      // Node checks and rounds the value.
      set(value);
      own = get();
      set(usual);
    },
  };
}

function resultOrderOf(): object {
  return settingOf(dns, "DefaultResultOrder");
}

/** Node's functions would ask the real process for its working directory. */
function pathOf(guest: Guest): object {
  const resolve = (...parts: string[]): string => posix.resolve(guest.cwd, ...parts);
  return {
    ...posix,
    resolve,
    relative: (from: string, to: string) => posix.relative(resolve(from), resolve(to)),
    parse: (path: string) => guest.adopt(posix.parse(path)),
  };
}

function acrossRealms(guest: Guest, compare: Method): Method {
  return (...args) => guest.realm.alike(args.slice(0, 2), () => compare(...args));
}

/** Strict comparisons look at prototypes. */
function assertOf(guest: Guest, real: typeof assert.ok): object {
  const comparisons = namesOf("assert").imitated.map((name) => [
    name,
    acrossRealms(guest, Reflect.get(real, name)),
  ]);
  return Object.assign(real.bind(undefined), Object.fromEntries(comparisons));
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
    createScript: (code: string, options?: object) => new Script(code, options),
    runInThisContext: (code: string, options?: object) => vm.runInContext(code, guest.realm.context, options),
    runInNewContext: (code: string, sandbox?: vm.Context, options?: object) =>
      vm.runInContext(code, createContext(sandbox), options),
    compileFunction: (code: string, parameters?: string[], options?: object) =>
      vm.compileFunction(code, parameters, { parsingContext: guest.realm.context, ...options }),
  };
}

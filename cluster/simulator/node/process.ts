/** The `process` of a guest. The real one leads out of the simulation. */

import { kMaxLength, kStringMaxLength } from "node:buffer";
import { EventEmitter } from "node:events";
import { builtinModules } from "node:module";
import { resolve } from "node:path/posix";
import { Readable, Writable } from "node:stream";
import { format, types } from "node:util";
import { noteSetting } from "../../../core/secrets/secrets.ts";
import { execArgvOf } from "../../services/command.ts";
import { errno, osConstants } from "../files/constants.ts";
import { standardStream } from "./children/pipe.ts";
import { sendSignal, signalName } from "./children/table.ts";
import { loadEnvFile } from "./environment.ts";
import { modeOf } from "./fs/arguments.ts";
import { systemError } from "./fs/errors.ts";
import { directoryAt } from "./fs/system.ts";
import type { Guest } from "./guest.ts";
import { validate } from "./internals.ts";
import { fixLocale } from "./locale.ts";
import { REPLACE, refuser, withReviewed } from "./review/exports.ts";
import { warningsOf } from "./warnings.ts";

export interface GuestProcess extends EventEmitter {
  readonly stdin: Readable;
  readonly stdout: Writable;
  readonly stderr: Writable;
  readonly argv: string[];
  readonly env: { [name: string]: string | undefined };
  readonly pid: number;
  readonly platform: string;
  exitCode: number | string | undefined;
  mainModule?: unknown;
}

const MEMORY = { rss: 64e6, heapTotal: 32e6, heapUsed: 16e6, external: 2e6, arrayBuffers: 1e6 };
const EXEC_PATH = process.platform === "win32" ? "/usr/local/bin/node" : process.execPath;
export const USER = 1000;

export function createProcess(
  guest: Guest,
  pid: number,
  env: { readonly [name: string]: string | number },
): GuestProcess {
  const { command } = guest;
  const parent = guest.parentage?.parent;
  const main = "file" in command.main ? [resolve(guest.cwd, command.main.file)] : [];
  const own = withReviewed(guest, "process", new EventEmitter());
  for (const name of ["getuid", "geteuid", "getgid", "getegid"]) Reflect.set(own, name, () => USER);
  Reflect.set(own, "threadCpuUsage", () => guest.adopt({ user: 0, system: 0 }));
  for (const name of ["setuid", "seteuid", "setgid", "setegid", "setgroups", "initgroups"])
    Reflect.set(own, name, (id: unknown) => {
      // A user who is not root can only stay who it is.
      if (id !== USER || !name.endsWith("id")) throw guest.adopt(systemError("EPERM", name));
    });
  Object.defineProperty(own, "ppid", {
    get: () => (parent?.alive ? parent.process.pid : 1),
    enumerable: true,
    configurable: true,
  });
  Object.defineProperty(own, "_exiting", { get: () => guest.isExiting, set() {}, configurable: true });
  let exitCode: unknown;
  Object.defineProperty(own, "exitCode", {
    get: () => exitCode,
    set(code: unknown) {
      const value =
        typeof code === "string" && code !== "" && !Number.isNaN(Number(code)) ? Number(code) : code;
      validate("Integer", value ?? 0, "code");
      exitCode = value ?? undefined;
    },
    enumerable: true,
  });
  // `fork` uses this to know what to leave out of `execArgv`.
  if ("source" in command.main) Reflect.set(own, "_eval", command.main.source);
  return Object.assign(own, {
    [Symbol.toStringTag]: "process",
    // A package picks its addon by the platform, and only this machine's can be loaded.
    platform: guest.host.sources.addons.length > 0 ? process.platform : "linux",
    execPath: EXEC_PATH,
    title: "node",
    pid,
    argv0: "node",
    argv: guest.adopt([EXEC_PATH, ...main, ...command.args]),
    execArgv: guest.adopt(execArgvOf(command)),
    env: environment(guest, env),
    exitCode: undefined,
    domain: null,
    sourceMapsEnabled: false,
    moduleLoadList: guest.adopt([]),
    _preload_modules: guest.adopt([]),
    _rawDebug: (...args: unknown[]) => guest.print(2, `${format(...args)}\n`),
    stdin: input(guest),
    openStdin: () => guest.process.stdin.resume(),
    stdout: output(guest, 1),
    stderr: output(guest, 2),
    nextTick: (...args: Parameters<typeof process.nextTick>) => process.nextTick(...args),
    cwd: () => guest.cwd,
    chdir(path: string) {
      guest.cwd = directoryAt(guest, path);
    },
    umask(mask?: number | string) {
      const before = guest.umask;
      guest.umask = modeOf(mask, before) & 0o777;
      return before;
    },
    exit: (code?: number | string | null) => guest.exit(code ?? undefined),
    reallyExit: (code: number) => guest.exit(code),
    abort: () => kill(guest, pid, "SIGABRT"),
    kill: (target: number, signal: string | number = "SIGTERM") => kill(guest, target, signal),
    emitWarning: (...args: unknown[]) => guest.local(warningsOf).emitWarning(...args),
    memoryUsage: Object.assign(() => guest.adopt({ ...MEMORY }), { rss: () => MEMORY.rss }),
    cpuUsage: () => guest.adopt({ user: 0, system: 0 }),
    report: guest.adopt({
      getReport: () => report(guest),
      writeReport: refuser(guest, "process.report.writeReport"),
    }),
    resourceUsage: () => guest.adopt({ ...zeroed(process.resourceUsage()), maxRSS: MEMORY.rss / 1_000 }),
    constrainedMemory: () => 0,
    availableMemory: () => 4 * 2 ** 30,
    getgroups: () => guest.adopt([USER]),
    getActiveResourcesInfo: () => guest.adopt([]),
    getBuiltinModule: (name: string) => guest.loader.builtin(name),
    hasUncaughtExceptionCaptureCallback: () => guest.capture !== null,
    setUncaughtExceptionCaptureCallback: (capture: Guest["capture"]) =>
      void Object.assign(guest, { capture }),
    _getActiveHandles: () => guest.adopt([]),
    _getActiveRequests: () => guest.adopt([]),
    setSourceMapsEnabled: (enabled: boolean) => void (enabled && guest.loader.mapStacks()),
    loadEnvFile: (file: unknown = ".env") => loadEnvFile(guest, file),
    dlopen: (module: object, file: string) =>
      void Object.assign(module, { exports: guest.loader.addons.load(file) }),
    binding: (name: string) =>
      name === "tty_wrap"
        ? { isTTY: () => false, TTY: Object(guest.loader.builtin("tty")).ReadStream }
        : (BINDINGS.get(name) ?? guest.refuse(`process.binding("${name}")`, REPLACE)),
  });
}

/** The fields of real statistics, without their values. */
export function zeroed(statistics: object): object {
  return Object.fromEntries(Object.keys(statistics).map((name) => [name, 0]));
}

/** A machine without Linux shows that of Debian 12. */
let glibc: object | undefined =
  process.platform === "linux" ? undefined : { glibcVersionRuntime: "2.36", glibcVersionCompiler: "2.28" };

/** Only the part that tells glibc from musl, which packages read to pick the build of an addon. */
function report(guest: Guest): object {
  if (glibc === undefined) {
    // Node would otherwise look up the names of its real sockets' addresses.
    const { excludeNetwork } = Object(process.report);
    const real = Object.assign(process.report, { excludeNetwork: true });
    const { glibcVersionRuntime, glibcVersionCompiler } = Object(real.getReport()).header;
    Object.assign(real, { excludeNetwork });
    glibc = { glibcVersionRuntime, glibcVersionCompiler };
  }
  return guest.adopt({ header: { ...glibc }, sharedObjects: [] });
}

/** What old packages read by `process.binding`. */
const BINDINGS: ReadonlyMap<string, object> = new Map<string, object>([
  ["constants", { ...osConstants, os: osConstants }],
  ["util", types],
  ["natives", Object.fromEntries(builtinModules.map((name) => [name, ""]))],
  ["buffer", { kMaxLength, kStringMaxLength }],
]);

const LOCALE = [/^(C|POSIX|en_US)?(\.|$)/, "the locale was en-US"] as const;
/** Variables that Node reads and a guest does not, with the values for which that makes no difference. */
const UNSIMULATED = new Map<PropertyKey, readonly [harmless: RegExp, consequence: string]>([
  ["LANG", LOCALE],
  ["LC_ALL", LOCALE],
  ["NODE_DEBUG", [/^$/, "Node's modules logged nothing"]],
  ["NODE_V8_COVERAGE", [/^$/, "use --coverage instead"]],
]);

/** Whatever is assigned becomes a string. */
function environment(
  guest: Guest,
  variables: { readonly [name: string]: string | number },
): GuestProcess["env"] {
  const env = new Proxy<GuestProcess["env"]>(guest.adopt({}), {
    set(target, name, value) {
      const [harmless, consequence = ""] = UNSIMULATED.get(name) ?? [];
      if (harmless?.test(value) === false) guest.ignore(`the variable ${String(name)}`, consequence);
      if (name === "TZ" && !fixLocale(guest.globals, String(value)))
        guest.ignore("the variable TZ", "it names no zone such as Asia/Tokyo, so the time zone was UTC");
      noteSetting(String(name), String(value));
      return Reflect.set(target, name, String(value));
    },
  });
  return Object.assign(env, variables);
}

function input(guest: Guest): Readable {
  if (guest.pipes[0] !== undefined) return standardStream(guest.pipes[0], 0);
  let held = true;
  const stream = Object.assign(new Readable({ read() {} }), {
    fd: 0,
    ref() {
      held = true;
    },
    unref() {
      held = false;
    },
  });
  const isRead = (): boolean => stream.readableFlowing === true || stream.listenerCount("readable") > 0;
  guest.handles.add({ holds: () => held && stream.readable && isRead(), release() {} });
  return stream;
}

function output(guest: Guest, fd: 1 | 2): Writable {
  if (guest.pipes[fd] !== undefined) return standardStream(guest.pipes[fd], fd);
  const stream = new Writable({
    decodeStrings: false,
    write(data: string | Buffer, encoding, done) {
      guest.print(fd, typeof data === "string" && encoding !== "utf8" ? Buffer.from(data, encoding) : data);
      guest.called("write", fd === 1 ? "stdout" : "stderr");
      done();
    },
  });
  return Object.assign(stream, { fd, _isStdio: true });
}

/** A guest sees the processes of its node. */
function kill(guest: Guest, pid: number, signal: string | number): true {
  if (!Number.isInteger(Number(pid))) validate("Int32", pid, "pid");
  const targets = guest.processes.find(guest, Number(pid));
  if (targets.length === 0) {
    const fields = { errno: -errno.ESRCH, code: "ESRCH", syscall: "kill" };
    throw guest.adopt(Object.assign(new Error("kill ESRCH"), fields));
  }
  if (signal === 0) return true;
  const name = signalName(signal);
  if (name === undefined) throw guest.adopt(new TypeError(`Unknown signal: ${signal}`));
  for (const target of targets) if (target !== guest) sendSignal(guest, target, name);
  if (targets.includes(guest)) sendSignal(guest, guest, name);
  return guest.alive || guest.exit(undefined);
}

/** The module that a Node program loads first, so that its wall clock follows a file. `preloaded.ts` writes that file. */

export const PRELOAD = "clock.cjs";
export const SETTING = "setting";
export const READING = "reading";
/** How long a program goes by the setting that it has read last. */
export const MAX_SETTING_AGE_MS = 1;
/** Node's permission model would not let a program load the module, and so not start it. */
export const SANDBOXED = /--(experimental-)?permission\b/;
/** How soon an idle program reports its time. */
const POLL_MS = 25;

/**
 * It runs on the program's Node, which may be old. A moved clock is derived from the monotonic one, so it is the same
 * whether or not the process's vDSO has been patched too.
 */
export const SOURCE = `"use strict";
const { readFileSync, writeFileSync } = require("fs");
const threads = require("worker_threads");
const { performance } = require("perf_hooks");
const [trueNow, hrtime] = [Date.now, process.hrtime.bigint];
const monotonic = () => Number(hrtime()) / 1e6;
let setting = {}, readAt = -Infinity, reported;

function now() {
  const at = monotonic();
  if (at - readAt >= ${MAX_SETTING_AGE_MS}) {
    readAt = at;
    try {
      setting = JSON.parse(readFileSync(__dirname + "/${SETTING}", "utf8"));
    } catch {}
  }
  const { moved } = setting;
  return moved ? Math.floor(moved.wall + (at - moved.since) * moved.rate) : trueNow();
}

// A launcher, such as npm, says nothing about the clock of what it has started.
function isLauncher() {
  const kinds = process._getActiveHandles().map((handle) => handle.constructor.name);
  return kinds.includes("ChildProcess") && !kinds.some((kind) => kind.endsWith("Server"));
}

function report() {
  now();
  if (reported === setting.request || isLauncher()) return;
  try {
    const [at, wall] = [monotonic(), Date.now()];
    if (monotonic() - at > 1) return;
    writeFileSync(__dirname + "/${READING}", JSON.stringify({ request: setting.request, at, wall }));
    reported = setting.request;
  } catch {}
}

Date.now = now;
global.Date = Date.prototype.constructor = new Proxy(Date, {
  construct: (date, given, target) => Reflect.construct(date, given.length > 0 ? given : [now()], target),
  apply: (date) => new date(now()).toString(),
});

const origin = now() - performance.now();
if (setting.moved) Reflect.defineProperty(performance, "timeOrigin", { value: origin, configurable: true });

if (global.Intl) {
  const { prototype } = Intl.DateTimeFormat;
  const [{ get }, { formatToParts }] = [Object.getOwnPropertyDescriptor(prototype, "format"), prototype];
  Object.defineProperty(prototype, "format", {
    get() {
      const format = get.call(this);
      return (date = now()) => format(date);
    },
  });
  prototype.formatToParts = function (date = now()) {
    return formatToParts.call(this, date);
  };
}

if (global.Temporal) {
  const { Now, Instant } = Temporal;
  Now.instant = () => Instant.fromEpochMilliseconds(now());
  Now.zonedDateTimeISO = (zone = Now.timeZoneId()) => Now.instant().toZonedDateTimeISO(zone);
  for (const kind of ["DateTime", "Date", "Time"])
    Now["plain" + kind + "ISO"] = (zone) => Now.zonedDateTimeISO(zone)["toPlain" + kind]();
}

// Node dates its responses by a Date of its own, which it reads once a second.
const { prototype: response } = require("http").ServerResponse;
const { _storeHeader } = response;
response._storeHeader = function (...given) {
  _storeHeader.apply(this, given);
  const date = new Date();
  if (setting.moved && this.sendDate)
    this._header = this._header.replace(/(?<=\\r\\nDate: )[^\\r]+/, (text) =>
      Math.abs(Date.parse(text) - trueNow()) < 2000 ? date.toUTCString() : text);
};

const children = require("child_process");
const isSandboxed = (words) => ${SANDBOXED}.test(words.join(" "));
const OPTION = "--require " + JSON.stringify(__filename);
const withoutThis = (options = "") => options.replace(OPTION, "");
const { spawn } = children.ChildProcess.prototype;
children.ChildProcess.prototype.spawn = function (options) {
  if (isSandboxed(options.args || [])) options.envPairs = (options.envPairs || []).map(withoutThis);
  return spawn.call(this, options);
};
for (const name of ["spawnSync", "execSync", "execFileSync"]) {
  const run = children[name];
  children[name] = (...given) => {
    const words = given.slice(0, Array.isArray(given[1]) ? 2 : 1);
    if (!isSandboxed(words)) return run(...given);
    const { env = process.env, ...options } = given[words.length] || given[2] || {};
    return run(...words, { ...options, env: { ...env, NODE_OPTIONS: withoutThis(env.NODE_OPTIONS) } });
  };
}

// A thread with its own environment takes its options from there.
threads.Worker = new Proxy(threads.Worker, {
  construct(worker, [file, options], target) {
    const env = options && options.env;
    if (!env || typeof env !== "object") return Reflect.construct(worker, [file, options], target);
    const NODE_OPTIONS = (OPTION + " " + withoutThis(env.NODE_OPTIONS)).trim();
    return Reflect.construct(worker, [file, { ...options, env: { ...env, NODE_OPTIONS } }], target);
  },
});

if (threads.isMainThread) setInterval(report, ${POLL_MS}).unref();
`;

// What is new or gone in Node 22 to 26.
import crypto from "node:crypto";
import dns from "node:dns";
import { once } from "node:events";
import fs from "node:fs";
import http from "node:http";
import net from "node:net";
import { createHistogram, eventLoopUtilization, timerify } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import util from "node:util";
import { locks, Worker } from "node:worker_threads";

let attempts = 0;
async function show(attempt) {
  attempts++;
  try {
    console.log(attempts, JSON.stringify(await attempt()));
  } catch (error) {
    console.log(attempts, error.name, error.code);
  }
}

await using _ = { [Symbol.asyncDispose]: () => sleep(1).then(() => console.log("disposed")) };
fs.mkdirSync("d/e", { recursive: true });
fs.writeFileSync("d/e/f.txt", "text");
const fd = fs.openSync("d/e/f.txt", "r+");
const url = (source) => `data:text/javascript,${encodeURIComponent(source)}`;
const json = { with: { type: "json" } };
const [ec, rsa] = [["ec", { namedCurve: "P-256" }], ["rsa", { modulusLength: 1024 }]].map((kind) => crypto.generateKeyPairSync(...kind));
const signs = ({ privateKey, publicKey }, options) =>
  [crypto.sign("sha256", "a", { key: privateKey, ...options }), Buffer.from(crypto.createSign("RSA-SHA256").end("a").sign({ key: privateKey, ...options }, "hex"), "hex")]
    .map((signature) => crypto.verify("sha256", "a", { key: publicKey, ...options }, signature));

for (const attempt of [
  () => fs.rmdirSync("d", { recursive: true }),
  () => fs.promises.rmdir("d", { recursive: false }),
  () => fs.rmdir("d", { recursive: true }, () => {}),
  () => fs.rmSync("d", { recursive: 1 }),
  () => fs.mkdirSync("g", { recursive: "yes" }),
  () => fs.cpSync("d", "g", { recursive: true, dereference: true, verbatimSymlinks: true }),
  () => fs.truncateSync(fd),
  () => fs.ftruncateSync(fd, "1"),
  () => fs.writeFileSync("g", ["a"]),
  () => fs.writeFileSync("g", { toString: () => "a" }),
  () => fs.writeFileSync("g", "a", { flush: 1 }),
  () => fs.readFileSync("d/e/f.txt", 1),
  () => fs.readSync(fd, Buffer.alloc(1), 0, 1, "1"),
  () => fs.writevSync(fd, ["a"]),
  () => fs.symlinkSync("d", "g", "link"),
  () => fs.accessSync("d", 99),
  () => fs.chownSync("d", "a", "b"),
  () => fs.statSync("d/e/f.txt/g", { throwIfNoEntry: false }),
  () => process.exit("x"),
  () => dns.promises.lookup(""),
  () => [fs.F_OK, fs.lchmod, fs.readdirSync("d", { withFileTypes: true })[0].path, util.isString, process.assert],
  () => ((buffer) => [fs.readFileSync("d/e/f.txt", { buffer }).length, String(buffer)])(Buffer.alloc(5, "-")),
  async () => [fs.globSync("**/*.txt"), await Array.fromAsync(fs.promises.glob("d/*")), await util.promisify(fs.glob)("*", { cwd: "d/e" })],
  async () => {
    const stream = new fs.Utf8Stream({ dest: "log" });
    stream.write("line");
    stream.end();
    await once(stream, "close");
    return fs.readFileSync("log", "utf8");
  },
  () => import(url("import { sep } from 'path'; export default [sep, Object.keys(import.meta).sort()]")),
  async () => (await import(url("export default {}"))) === (await import(url("export default {}"))),
  () => import("data:application/json;base64,eyJhIjoxfQ==", json),
  () => import("data:text/plain,a"),
  () => import(url("import './a.js'")),
  () => import(url("import { isString } from 'node:util'")),
  () => import("./modules/data.json"),
  () => import("./modules/data.json", json),
  () => import("./modules/common.cjs", json),
  () => import("./modules/hidden.cjs").then(Object.keys),
  () => import("./modules"),
  () => import("node:none"),
  () => import("https://n1/a.js"),
  async () => [await import("./modules/instance.mjs?1"), await import("./modules/instance.mjs?1"), await import("./modules/own/main.mjs"), await import("./modules/instance.mjs")],
  () => new Set(Array.from({ length: 3 }, () => process.hrtime.bigint())).size,
  () => Temporal.Now.instant().epochNanoseconds < (fs.statSync("."), Temporal.Now.instant().epochNanoseconds),
  () => Math.abs(new File([], "a").lastModified - Date.now()) < 1000,
  () => [typeof localStorage, sessionStorage.setItem("a", 1), sessionStorage.a, sessionStorage instanceof Storage],
  () => [navigator instanceof Navigator, navigator.userAgent, navigator.locks === locks, http.MessageEvent === MessageEvent],
  async () => {
    const order = [];
    const hold = (name, options = {}) => locks.request("a", options, async (lock) => void (order.push(`${name} ${lock?.mode}`), await sleep(1)));
    const all = [hold(1, { mode: "shared" }), hold(2), hold(3, { mode: "shared" }), hold(4, { ifAvailable: true })];
    const { held, pending } = await locks.query();
    await Promise.all(all);
    return [order, held.length, pending.length];
  },
  () => Promise.all([locks.request("b", () => sleep(50)).catch(({ name }) => name), locks.request("b", { steal: true }, () => 1)]),
  () => locks.request("c", () => Promise.reject(new RangeError())),
  async () => {
    const worker = new Worker("navigator.locks.request('d', () => new Promise(() => { setInterval(() => {}, 100); require('worker_threads').parentPort.postMessage(1) }))", { eval: true });
    await once(worker, "message");
    const before = await locks.request("d", { ifAvailable: true }, (lock) => lock);
    await worker.terminate();
    return [before, await locks.request("d", ({ name }) => name)];
  },
  async () => {
    const before = eventLoopUtilization();
    await sleep(20);
    const middle = eventLoopUtilization();
    for (const end = Date.now() + 5; Date.now() < end; );
    return [eventLoopUtilization(middle, before).utilization < 1, eventLoopUtilization(middle).utilization > 0.9];
  },
  () => ((histogram) => [timerify(Math.abs, { histogram })(-1), histogram.count])(createHistogram()),
  () => [performance.mark("a") instanceof PerformanceMark, performance.measure("b", { start: 1, duration: 2 }).duration],
  () => performance.measure("b", "none"),
  () => [dns.getDefaultResultOrder(), dns.promises.setDefaultResultOrder("ipv4first"), dns.getDefaultResultOrder()],
  () => [net.setDefaultAutoSelectFamilyAttemptTimeout(1), net.getDefaultAutoSelectFamilyAttemptTimeout()],
  () => [util.styleText("red", "a"), util.isPartialDeepStrictEqual({ a: [1], b: 2 }, JSON.parse('{"a":[1]}'))],
  () => Promise.all([util.debounce(() => 1, 5)(), util.throttle(() => 2, 1, 5)()]),
  () => [signs(ec), signs(ec, { dsaEncoding: "ieee-p1363" }), signs(rsa), signs(rsa, { padding: 6 }), signs(rsa, { padding: 6, saltLength: -1 })],
  () => [4, 1].map((padding) => String(crypto.privateDecrypt({ key: rsa.privateKey, padding }, crypto.publicEncrypt({ key: rsa.publicKey, padding }, "a")))),
])
  await show(attempt);

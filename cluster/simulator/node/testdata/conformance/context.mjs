// Prints which store of an AsyncLocalStorage each kind of callback sees.
import { AsyncLocalStorage } from "node:async_hooks";
import { execFile, fork } from "node:child_process";
import crypto from "node:crypto";
import dgram from "node:dgram";
import dns from "node:dns";
import { once } from "node:events";
import fs from "node:fs";
import http from "node:http";
import http2 from "node:http2";
import net from "node:net";
import { PerformanceObserver } from "node:perf_hooks";
import tls from "node:tls";
import { MessageChannel, Worker } from "node:worker_threads";
import zlib from "node:zlib";

const { key, root, server: cert } = JSON.parse(fs.readFileSync(new URL("../certificates.json", import.meta.url)));
const storage = new AsyncLocalStorage();
const within = (store, body) => storage.run(store, body);
let pending = [];
/** A callback that notes the store of its first call, and then calls `next`. */
function see(name, next) {
  let resolve;
  pending.push(new Promise((settle) => (resolve = settle)));
  return (...args) => (resolve(`${name}=${storage.getStore()}`), next?.(...args));
}
async function probe(name, body) {
  const close = await within("outer", body);
  let seen = [];
  while (seen.length < pending.length) seen = await Promise.all(pending);
  console.log(name, seen.sort().join(" "));
  pending = [];
  if (typeof close === "function") close();
}
async function listen(server, where = 0) {
  await once(within("listen", () => server.listen(where)), "listening");
  return server.address().port;
}

// It comes first, since a server may listen before the program has used any store.
const early = net.createServer(see("connection", (socket) => socket.destroy()));
await once(early.listen(0), "listening");
await probe("early", () => (net.connect(early.address().port).resume(), () => early.close()));

for (const [name, path] of [["tcp"], ["unix", "context.sock"]])
  await probe(name, async () => {
    const server = net.createServer(
      see("connection", (socket) => {
        within("handler", () => socket.on("data", see("request", () => socket.end("b"))).on("close", see("closed")));
      }),
    );
    const where = (await listen(server, path)) ?? path;
    const socket = within("connect", () => net.connect(where, see("connect", () => within("write", () => socket.write("a", see("write"))))));
    socket.on("data", see("data")).on("end", see("end")).on("close", see("close"));
    return () => server.close();
  });

await probe("refused", () => void net.connect(1, "127.0.0.1").on("error", see("error")).on("close", see("close")));

await probe("http", async () => {
  const server = http.createServer(
    see("request", (request, response) =>
      within("handler", () => request.on("data", see("body")).on("end", () => response.end("b"))),
    ),
  );
  const port = await listen(server);
  const read = (response) => response.on("data", see("data")).on("end", see("read"));
  within("send", () => http.request({ port, method: "PUT", agent: false }, see("response", read)).end("a"));
  return () => server.close();
});

await probe("keep-alive", async () => {
  const stores = [];
  const server = http.createServer((_, response) => (stores.push(storage.getStore()), storage.enterWith("left"), response.end()));
  const port = await listen(server);
  const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
  for (const store of ["first", "second"])
    await new Promise((done) => within(store, () => http.get({ port, agent }, see(store, (response) => response.resume().on("end", done)))));
  for (const store of ["third", "fourth"])
    await within(store, () => fetch(`http://localhost:${port}`).then(see(store, (response) => response.text())));
  see(`handlers ${stores}`)();
  return () => (agent.destroy(), server.close(), server.closeAllConnections());
});

await probe("tls", async () => {
  const server = tls.createServer({ key, cert }, see("secureConnection", (socket) => socket.on("data", see("request", () => socket.end("b")))));
  const port = await listen(server);
  const socket = within("connect", () => tls.connect({ port, ca: root }, see("secureConnect", () => within("write", () => socket.write("a", see("write"))))));
  socket.on("data", see("data")).on("end", see("end"));
  return () => server.close();
});

await probe("http2", async () => {
  const server = http2.createServer().on("session", see("session"));
  server.on("stream", see("stream", (stream) => within("handler", () => stream.on("data", see("body", () => (stream.respond(), stream.end("b")))))));
  const port = await listen(server);
  const session = within("connect", () => http2.connect(`http://localhost:${port}`, see("connect")));
  await once(session, "remoteSettings");
  within("ping", () => session.ping(see("ping")));
  const stream = within("request", () => session.request({ ":method": "PUT" }));
  stream.on("response", see("response")).on("data", see("data")).on("end", see("end"));
  within("write", () => stream.end("a"));
  return () => (session.close(), server.close());
});

await probe("udp", async () => {
  const socket = within("create", () => dgram.createSocket("udp4", see("message")));
  await once(within("bind", () => socket.bind(0, see("listening"))), "listening");
  within("send", () => socket.send("a", socket.address().port, "127.0.0.1", see("sent")));
  return () => socket.close();
});

await probe("timers", () => {
  const interval = setInterval(see("interval", () => clearInterval(interval)), 1);
  const refreshed = setTimeout(see("refreshed"), 1);
  within("refresh", () => refreshed.refresh());
  setImmediate(see("immediate"));
  process.nextTick(see("tick"));
  queueMicrotask(see("microtask"));
  AbortSignal.timeout(1).addEventListener("abort", see("abort"));
  const keeper = setTimeout(() => {}, 10_000);
  return () => clearTimeout(keeper);
});

await probe("work", () => {
  dns.lookup("localhost", see("lookup"));
  crypto.randomBytes(4, see("random"));
  crypto.pbkdf2("a", "b", 1, 8, "sha256", see("pbkdf2"));
  crypto.subtle.digest("SHA-256", Buffer.of(1)).then(see("digest"));
  zlib.gzip("a", see("gzip"));
  const observer = new PerformanceObserver(see("observer", () => observer.disconnect()));
  observer.observe({ type: "mark" });
  within("mark", () => performance.mark("a"));
});

await probe("files", () => {
  fs.writeFileSync("watched", "");
  const watcher = within("watch", () => fs.watch("watched", see("watch")));
  fs.writeFile("watched", "a", see("write", () => fs.createReadStream("watched").on("data", see("data"))));
  fs.open("synced", "w", see("open", (_, fd) => within("sync", () => fs.fsync(fd, see("sync")))));
  fs.stat("absent", see("error"));
  fs.opendir(".", see("opendir", (_, folder) => within("read", () => folder.read(see("read", () => folder.close())))));
  return () => watcher.close();
});

await probe("children", () => {
  fs.writeFileSync("child.cjs", 'process.send("a"); console.log("b")');
  const child = within("fork", () => fork("child.cjs", { silent: true }));
  child.on("spawn", see("spawn")).on("message", see("message")).on("exit", see("exit")).stdout.on("data", see("data"));
  execFile(process.execPath, ["-e", "0"], see("execFile"));
});

await probe("threads", () => {
  const { port1, port2 } = within("channel", () => new MessageChannel());
  port1.on("message", see("port", () => within("close", () => port1.close()))).on("close", see("close"));
  within("post", () => port2.postMessage(1));
  const worker = within("worker", () => new Worker('require("worker_threads").parentPort.postMessage(1)', { eval: true }));
  worker.on("online", see("online")).on("message", see("message")).on("exit", see("exit"));
});

await probe("process", () => {
  const keeper = setTimeout(() => {}, 10_000);
  within("listener", () => process.once("SIGUSR2", see("signal")).once("uncaughtException", see("uncaught")).once("unhandledRejection", see("unhandled")));
  process.kill(process.pid, "SIGUSR2");
  within("throw", () => setImmediate(() => { throw new Error("a"); }));
  within("reject", () => void Promise.reject(new Error("b")));
  return () => clearTimeout(keeper);
});

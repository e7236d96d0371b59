// Disposes of all that `using` takes, and prints the effects.
import { spawn } from "node:child_process";
import dgram from "node:dgram";
import { once } from "node:events";
import fs from "node:fs";
import http from "node:http";
import net from "node:net";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { Worker } from "node:worker_threads";

const dispose = (resource) => (resource[Symbol.asyncDispose] ?? resource[Symbol.dispose]).call(resource);
const listening = async (server) => (await once(server.listen(0), "listening"), server);

for (const timer of [setTimeout(() => console.log("late")), setImmediate(() => console.log("late"))]) dispose(timer);
for (const server of [await listening(net.createServer()), await listening(http.createServer())]) console.log(await dispose(server), server.listening);
const socket = dgram.createSocket("udp4");
await once(socket.bind(0), "listening");
console.log(await dispose(socket));
const file = await fs.promises.open("file", "w");
console.log(await dispose(file), file.fd);
const stream = fs.createReadStream("file");
console.log(await dispose(stream), stream.destroyed);
const child = spawn(process.execPath, ["-e", "setInterval(() => {}, 1000)"]);
console.log(dispose(child), await once(child, "exit"));

const worker = new Worker("setInterval(() => {}, 1000)", { eval: true });
console.log(await dispose(worker), worker.threadId);
const monitor = monitorEventLoopDelay();
console.log(monitor.enable(), dispose(monitor), monitor.disable());
for (const symbol of [Symbol.dispose, Symbol.asyncDispose]) {
  const folder = fs.opendirSync(".");
  console.log(await folder[symbol](), await folder[symbol](), await folder.read().catch((error) => error.code));
}
for (const temporary of [fs.mkdtempDisposableSync("a"), await fs.promises.mkdtempDisposable("b")]) {
  fs.writeFileSync(`${temporary.path}/file`, "");
  console.log(await dispose(temporary), fs.existsSync(temporary.path), await temporary.remove());
}

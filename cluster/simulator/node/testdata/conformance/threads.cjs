const { AsyncLocalStorage } = require("node:async_hooks");
const { once } = require("node:events");
const fs = require("node:fs");
const { text } = require("node:stream/consumers");
const threads = require("node:worker_threads");

const { Worker, receiveMessageOnPort, SHARE_ENV } = threads;
const PRELUDE = 'const { parentPort, workerData, ...threads } = require("node:worker_threads");';
const start = (body, options) => new Worker(`${PRELUDE} (${body})()`, { eval: true, ...options });
const cells = () => new Int32Array(new SharedArrayBuffer(16));

function events(worker) {
  const seen = [];
  // Node sends this event and the messages through different ports, so either may come first.
  worker.on("online", () => seen.unshift("online"));
  worker.on("message", (value) => seen.push(value));
  worker.on("error", (error) => seen.push([error instanceof Error, error.name, error.code]));
  return new Promise((resolve) => worker.on("exit", (code) => resolve(JSON.stringify([...seen, code]))));
}

function failure(body) {
  try {
    body();
  } catch (error) {
    return typeof error.code === "string" ? error.code : error.name;
  }
}

async function channels() {
  const { port1, port2 } = new MessageChannel();
  console.log(port1 instanceof MessagePort, port1 instanceof EventTarget, port1.hasRef());
  const bytes = new Uint8Array([1, 2]);
  port1.postMessage({ bytes, map: new Map([[1, [new Date(0)]]]) }, [bytes.buffer]);
  console.log(bytes.length, receiveMessageOnPort(port2), receiveMessageOnPort(port2));
  console.log(failure(() => port1.postMessage(() => {})), failure(() => port1.postMessage(0, [port1])));
  const inner = new MessageChannel();
  console.log(failure(() => port1.postMessage(inner.port1)) !== undefined);
  inner.port2.postMessage("sent before the move");
  port1.postMessage({ ports: new Set([inner.port1]) }, { transfer: [inner.port1] });
  const event = await new Promise((resolve) => (port2.onmessage = resolve));
  console.log(event.type, event.data.ports.has(event.ports[0]), port2.hasRef(), await once(event.ports[0], "message"));
  port2.on("message", (n) => {
    console.log("message", n);
    process.nextTick(console.log, "tick", n);
  });
  for (const n of [1, 2]) port1.postMessage(n);
  port1.close();
  await once(port2, "close");
  const [speaker, listener, other] = ["a", "a", "b"].map((name) => new BroadcastChannel(name));
  speaker.postMessage(1);
  console.log([speaker, listener, other].map((channel) => receiveMessageOnPort(channel)));
  const heard = new Promise((resolve) => (listener.onmessage = resolve));
  await events(start(() => new BroadcastChannel("a").unref().postMessage("from a worker")));
  console.log((await heard).data);
  for (const channel of [speaker, listener, other]) channel.close();
  console.log(failure(() => speaker.postMessage(1)));
}

async function lives() {
  threads.setEnvironmentData("key", [1]);
  const facts = () => {
    const { isMainThread, threadId, getEnvironmentData } = threads;
    parentPort.postMessage([isMainThread, threadId, getEnvironmentData("key"), workerData.pid === process.pid]);
    parentPort.postMessage([process.argv.slice(1), process.env]);
    try {
      process.chdir("/");
    } catch (error) {
      parentPort.postMessage(error.code);
    }
  };
  console.log(await events(start(facts, { workerData: { pid: process.pid }, argv: [1, "-x"], env: { A: 1 } })));
  const bodies = [
    () => {
      Promise.resolve().then(() => parentPort.postMessage("promise"));
      queueMicrotask(() => parentPort.postMessage("microtask"));
      require("node:os");
      parentPort.postMessage("first");
      setImmediate(() => {
        Promise.resolve().then(() => parentPort.postMessage("promise"));
        process.nextTick(() => parentPort.postMessage("tick"));
      });
    },
    () => setTimeout(() => process.exit(3), 5),
    () => process.on("exit", () => parentPort.postMessage((process.exitCode = 4))),
    () => {
      throw Object.assign(new RangeError("thrown"), { code: "MINE" });
    },
    () => Promise.reject(new TypeError("rejected")),
    () => new threads.Worker("setInterval(() => {}, 100)", { eval: true }).unref(),
    async () => {
      const { promises } = require("node:fs");
      const file = await promises.open("by-a-worker", "w");
      await file.writeFile("text");
      await file.close();
      const storage = new (require("node:async_hooks").AsyncLocalStorage)();
      await storage.run(7, async () => {
        await require("node:util").promisify(setTimeout)(1);
        parentPort.postMessage([storage.getStore(), await promises.readFile("by-a-worker", "utf8")]);
      });
    },
  ];
  for (const body of bodies) console.log(await new AsyncLocalStorage().run(1, () => events(start(body))));
  console.log(await events(new Worker("./absent.js")), failure(() => new Worker("bare.js")));
  const module = 'import { parentPort } from "node:worker_threads"; parentPort.postMessage(await 5);';
  console.log(await events(new Worker(new URL(`data:text/javascript,${module}`))));
  await events(start(() => (process.env.SHARED = 1), { env: SHARE_ENV }));
  const fd = fs.openSync("shared", "w");
  await events(start(() => require("node:fs").writeSync(workerData, "written"), { workerData: fd }));
  console.log(process.env.SHARED, fs.readFileSync("shared", "utf8"));
  const echo = start(() => parentPort.on("message", (port) => port.postMessage("echo")));
  const { port1, port2 } = new MessageChannel();
  echo.postMessage(port2, [port2]);
  console.log(await once(port1, "message"));
  const closed = once(port1, "close");
  port1.ref();
  console.log(await echo.terminate(), echo.threadId, await echo.terminate());
  await closed;
  const filter = start(() => process.stdin.pipe(process.stdout), { stdin: true, stdout: true });
  filter.stdin.end("through");
  console.log(await text(filter.stdout));
  await events(start(() => console.log("printed by a worker")));
  const spawner = () =>
    require("node:child_process").spawn(process.execPath, ["-e", "console.log('by its child')"], {
      stdio: ["ignore", 1, 2],
    });
  await events(start(spawner));
}

async function waits() {
  const shared = cells();
  const { port1, port2 } = new MessageChannel();
  const answer = async () => {
    await require("node:timers/promises").setTimeout(20);
    workerData.port.postMessage(await require("node:fs/promises").readFile("shared", "utf8"));
    Atomics.store(workerData.shared, 0, 1);
    Atomics.notify(workerData.shared, 0);
    setTimeout(() => Atomics.store(workerData.shared, 1, 1), 20);
  };
  start(answer, { workerData: { shared, port: port2 }, transferList: [port2] });
  Promise.resolve().then(() => console.log("the blocked thread's promise"));
  Atomics.wait(shared, 0, 0);
  console.log(receiveMessageOnPort(port1), Atomics.wait(shared, 0, 0), Atomics.wait(shared, 2, 0, 5));
  while (Atomics.load(shared, 1) === 0);
  const ask = () => {
    parentPort.postMessage("question");
    Atomics.wait(workerData, 0, 0);
    parentPort.postMessage(workerData[0]);
  };
  const asked = cells();
  const asker = start(ask, { workerData: asked });
  asker.once("message", async () => {
    await new Promise((resolve) => setTimeout(resolve, 10));
    Atomics.store(asked, 0, 42);
    Atomics.notify(asked, 0);
  });
  console.log(await events(asker));
  const alive = setInterval(() => {}, 1000);
  const { value } = Atomics.waitAsync(shared, 3, 0);
  console.log(Atomics.notify(cells(), 3), Atomics.waitAsync(shared, 3, 1), await Atomics.waitAsync(shared, 2, 0, 5).value);
  start(() => Atomics.notify(workerData, 3), { workerData: shared });
  console.log(await value);
  clearInterval(alive);
}

channels()
  .then(lives)
  .then(waits)
  .then(() => start(() => setInterval(() => {}, 100)).unref());

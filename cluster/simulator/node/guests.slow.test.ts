import { existsSync, readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import { completePlan } from "../../../core/system.ts";
import { parseCommand } from "../../services/command.ts";
import { simulatedBackend } from "../backend.ts";
import { bindingsOf } from "./children/modules.ts";
import { describeBytes } from "./describe.ts";
import { Guests } from "./guests.ts";

/** Runs one source on every node, and gives the lines as "n1 text". `files` are on each node's disk. */
async function play(
  source,
  { options = [], files = {}, plan = {}, seconds = 200, during = async () => {}, exposed = undefined } = {},
) {
  const lines = [];
  const started = new Map();
  const system = {
    name: "probe",
    simulation: {
      attach(simulation) {
        const guests = new Guests(simulation);
        for (const host of exposed ? simulation.nodes : [])
          guests.surroundings.addresses.expose(host, exposed);
        const node = (runtime) => {
          for (const [name, text] of Object.entries({ "main.js": source, ...files }))
            if (!runtime.disk.exists(name)) runtime.disk.open(name).append(Buffer.from(text));
          const print = (line) => lines.push(`${runtime.node} ${line}`);
          const program = { command: ["node", ...options, "main.js"], env: { NODE: runtime.node } };
          started.set(runtime.node, guests.start(runtime, program, { stdout: print, stderr() {} }));
        };
        return { ...guests.hooks, node };
      },
    },
  };
  const place = simulatedBackend.place(system, () => undefined);
  const stage = await place.boot(completePlan({ nodes: 1, ...plan }, system), { messages: false });
  try {
    const sleep = (time) => wait(stage.runtime, time * SECOND);
    const work = sleep(1).then(() => during({ can: stage.cluster.can, sleep, guests: started }));
    await stage.drive(
      work.then(() => sleep(seconds)),
      1_000 * SECOND,
    );
    const { nodeEnds, traceHash } = stage.observed();
    return { lines, ends: nodeEnds, traceHash, remarks: stage.remarks() };
  } finally {
    await stage.close(false);
  }
}

it("draws other random numbers from the moment of a plan's future on", async () => {
  const source = "for (const ms of [1000, 3000]) setTimeout(() => console.log(Math.random()), ms)";
  const [usual, other] = [await play(source), await play(source, { plan: { future: { at: 2, seed: 7 } } })];
  expect(other.lines[0]).toBe(usual.lines[0]);
  expect(other.lines[1]).not.toBe(usual.lines[1]);
});

it("hands a guest's own variables to Node, for its children", async () => {
  let pairs: string[] = [];
  await play("process.env.ADDED = 'a=b'; setInterval(() => {}, 1e6)", {
    async during({ guests }) {
      pairs = Object(bindingsOf(guests.get("n1")).process_wrap).getEnvPairs();
    },
  });
  expect(pairs).toEqual(expect.arrayContaining(["NODE=n1", "ADDED=a=b"]));
});

// The full tier compares all that these programs print with plain Node.
it.each([
  ["context", ["http body=handler data=send read=send request=listen response=send"]],
  ["disposables", ["undefined -1"]],
  [
    "certificates",
    [
      "key usage 2: INVALID_PURPOSE, INVALID_PURPOSE",
      "permitted 0 0: accepted, accepted",
      "excluded 0 0: excluded subtree violation, excluded subtree violation",
    ],
  ],
])("behaves as Node does in %s.mjs", async (name, expected) => {
  const { lines } = await play(`import("${new URL(`testdata/conformance/${name}.mjs`, import.meta.url)}")`);
  expect(lines).toEqual(expect.arrayContaining(expected.map((line) => `n1 ${line}`)));
});

it("keeps locks, storage and settings within one life of one node", async () => {
  const source = `navigator.locks.request("a", () => new Promise(() => {
      console.log(sessionStorage.length, require("dns").getDefaultResultOrder());
      sessionStorage.setItem("a", "b");
      require("dns").setDefaultResultOrder("ipv6first");
    }));
    setInterval(() => {}, 1e6);`;
  const during = async ({ can }) => {
    await can.processes.kill("n1");
    await can.processes.start("n1");
  };
  const { lines } = await play(source, { plan: { nodes: 2 }, during });
  expect(lines.sort()).toEqual(["n1 0 verbatim", "n1 0 verbatim", "n2 0 verbatim"]);
});

it("repeats signatures and ciphertexts that have random numbers in them", async () => {
  const source = `const c = require("crypto"), rsa = c.generateKeyPairSync("rsa", { modulusLength: 512 });
    const { privateKey } = c.generateKeyPairSync("ec", { namedCurve: "P-256" });
    console.log(c.createSign("sha1").update("a").sign(privateKey, "hex"));
    console.log(c.sign("sha1", "a", { key: rsa.privateKey, padding: 6 }).toHex(), c.publicEncrypt(rsa.publicKey, "a").toHex());`;
  const { lines } = await play(source);
  expect(lines).toHaveLength(2);
  expect((await play(source)).lines).toEqual(lines);
});

it.each(["--trace-atomics-wait", "--no-experimental-fetch"])(
  "does not start with %s, which Node rejects",
  async (option) => {
    await expect(play("", { options: [option] })).rejects.toThrow(`does not start the program of n1`);
  },
);

it("lets a program dispose of a directory", async () => {
  const { lines } = await play(`const folder = require("fs").opendirSync(".");
    folder[Symbol.asyncDispose]().then(() => folder.read()).catch(({ code }) => console.log(code));`);
  expect(lines).toEqual(["n1 ERR_DIR_CLOSED"]);
});

it("loads a TypeScript module whose import is not used", async () => {
  const files = {
    "a.mts": 'import { b } from "./b.mts";',
    "b.mts": "export const b: void = console.log(1);",
  };
  expect((await play('import("./a.mts")', { files })).lines).toEqual(["n1 1"]);
});

describe("time", () => {
  it("runs all overdue timers after a pause, then reads what has come, and only then runs immediates", async () => {
    const { lines } = await play(
      `const net = require("net");
       if (process.env.NODE === "n2")
         net.createServer((socket) => [2, 4].map((s) => setTimeout(() => socket.write("x"), s * 1000))).listen(80);
       else {
         setTimeout(() => net.connect(80, "n2").on("data", (data) => console.log(String(data))), 100);
         for (const s of [2, 3, 5]) setTimeout(() => setImmediate(console.log, "after", console.log(s) ?? s), s * 1000);
       }`,
      {
        plan: { nodes: 2 },
        async during({ can, sleep }) {
          await can.processes.pause("n1");
          await sleep(10);
          await can.processes.resume("n1");
        },
      },
    );
    expect(lines.join().replaceAll("n1 ", "")).toBe("2,3,5,xx,after 2,after 3,after 5");
  });

  it("passes for a program that polls by messages to itself", async () => {
    const { lines } = await play(`
      const { port1, port2 } = new MessageChannel();
      port1.on("message", () => setImmediate(() => port2.postMessage(0))).emit("message");
      setTimeout(() => console.log("done", port1.close()), 3000);`);
    expect(lines).toEqual(["n1 done undefined"]);
  });

  it("is virtual for every clock, and follows the host's", async () => {
    const { lines } = await play(
      `const say = () => console.log(new Date().toISOString(), Math.round(performance.now()), Math.round(process.uptime()),
         new Intl.DateTimeFormat("en", { hour: "numeric" }).format().slice(0, 2), Math.round(new Event("x").timeStamp));
       require("timers/promises").setTimeout(100000).then(say);`,
      { during: ({ can }) => can.clocks.jump("n1", 3_600 * SECOND) },
    );
    expect(lines).toEqual(["n1 2023-11-14T23:15:00.000Z 100000 100 11 100000"]);
  });

  it("passes for a program that spins or sleeps, whose other callbacks wait meanwhile", async () => {
    const { lines } = await play(`
      const start = Date.now();
      setTimeout(() => console.log(Date.now() - start), 1);
      while (Date.now() < start + 5);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2000);`);
    expect(lines).toEqual(["n1 2005"]);
  });

  it("keeps timers back while the process is paused", async () => {
    const during = async ({ can, sleep }) => {
      await can.processes.pause("n1");
      await sleep(9);
      await can.processes.resume("n1");
    };
    const { lines } = await play("setTimeout(() => console.log(process.uptime()), 2000)", { during });
    expect(lines).toEqual(["n1 10"]);
  });

  it("shows a pause as a delay of the event loop", async () => {
    const during = async ({ can, sleep }) => {
      await can.processes.pause("n1");
      await sleep(2);
      await can.processes.resume("n1");
    };
    const source = `const delays = require("perf_hooks").monitorEventLoopDelay({ resolution: 100 });
      delays.enable();
      setTimeout(() => console.log(Math.round(delays.min / 1e8), Math.floor(delays.max / 1.9e9)), 4000);`;
    expect((await play(source, { during })).lines).toEqual(["n1 1 1"]);
  });

  it("ends an HTTP request whose headers never come", async () => {
    const { lines } = await play(`
      require("http").createServer({ headersTimeout: 2000, requestTimeout: 9000, connectionsCheckingInterval: 500 }).listen(80);
      require("net").connect(80).on("data", (data) => console.log(String(data).slice(9, 12), process.uptime() | 0)).write("GET / HT");`);
    expect(lines).toEqual(["n1 408 2"]);
  });
});

describe("TLS", () => {
  const pems = JSON.parse(readFileSync(new URL("testdata/certificates.json", import.meta.url), "utf8"));
  /** Fetches from its own server at the start and 30 s later. The certificate "expiring" ends a minute into a run. */
  const fetching = (name) => `
    process.env.NODE_EXTRA_CA_CERTS = "root.pem";
    require("https").createServer(${JSON.stringify({ key: pems.key, cert: pems[name] })}, (_, response) => response.end("trusted")).listen(443);
    const ask = () => fetch("https://localhost").then((response) => response.text(), (error) => error.cause.code).then(console.log);
    ask();
    setTimeout(ask, 30000);`;

  it.each([
    ["expiring", 0, "trusted"],
    ["expiring", 40, "CERT_HAS_EXPIRED"],
    ["recent", -3_600, "trusted"],
    ["recent", -100_000, "CERT_NOT_YET_VALID"],
  ])("checks the certificate %s by a clock that jumps %i s: %s", async (name, jump, outcome) => {
    const during = ({ can }) => can.clocks.jump("n1", jump * SECOND);
    const { lines } = await play(fetching(name), { files: { "root.pem": pems.root }, during, seconds: 40 });
    expect(lines).toEqual(["n1 trusted", `n1 ${outcome}`]);
  });

  it("calls a certificate expired that was valid only between the run's date and today", async () => {
    // The signature breaks too, but the dates are reported.
    const der = atob(pems.recent.split("-----")[2]).replace("21200101", "20250601");
    pems.lapsed = `-----BEGIN CERTIFICATE-----\n${btoa(der)}\n-----END CERTIFICATE-----\n`;
    const { lines } = await play(fetching("lapsed"), { files: { "root.pem": pems.root } });
    expect(lines[0]).toBe("n1 CERT_HAS_EXPIRED");
  });

  it("is refused with a guest that passes the real protocol on", async () => {
    const source = `require("net").createServer((socket) => socket.write(Buffer.of(21, 3, 3, 0, 2, 2, 50))).listen(443);
      require("tls").connect(443);`;
    await expect(play(source)).rejects.toThrow(/uses TLS with a Linux program through a tunnel/);
  });
});

it("repeats the keys, signatures and ciphertexts of crypto.subtle for a seed", async () => {
  const source = `const rsa = { modulusLength: 768, publicExponent: Uint8Array.of(1, 0, 1), hash: "SHA-1", saltLength: 20 };
    for (const [use, algorithm] of [
      ["sign", { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" }], ["sign", { name: "HMAC", hash: "SHA-256" }],
      ["sign", { name: "RSA-PSS", ...rsa }], ["encrypt", { name: "RSA-OAEP", ...rsa }],
      ["encrypt", { name: "AES-CBC", length: 128, iv: new Uint8Array(16) }],
    ])
      crypto.subtle.generateKey(algorithm, false, use === "sign" ? [use] : [use, "decrypt"])
        .then((key) => crypto.subtle[use](algorithm, key[use === "sign" ? "privateKey" : "publicKey"] ?? key, new Uint8Array(1)))
        .then((bytes) => console.log(Buffer.from(bytes).toString("hex")));`;
  const runs = [];
  for (const seed of [1, 1, 2]) runs.push((await play(source, { plan: { seed } })).lines);
  expect(runs[1]).toEqual(runs[0]);
  expect(new Set(runs.flat()).size).toBe(10);
});

describe("an incarnation", () => {
  const restart = async ({ can }) => {
    await can.processes.kill("n1");
    await can.processes.start("n1");
  };

  it("draws its own randomness, the same for the same seed", async () => {
    const source = `const crypto = require("crypto");
      console.log(Math.random(), crypto.randomUUID(), crypto.getRandomValues(new Uint32Array(1))[0],
        crypto.generateKeyPairSync("ed25519").publicKey.export({ format: "jwk" }).x, require("vm").runInNewContext("Math.random()"));`;
    const runs = [];
    for (const seed of [1, 1, 2])
      runs.push((await play(source, { plan: { seed, nodes: 2 }, during: restart })).lines);
    expect(runs[1]).toEqual(runs[0]);
    const words = [...runs[0], ...runs[2]].flatMap((line) => line.split(" ").slice(1));
    expect(new Set(words).size).toBe(30);
  });

  it("leaves nothing to the next one, to other nodes or to the tester", async () => {
    const { lines } = await play(
      `console.log(typeof implicit, [].mine, require("os").mine, process.env.MINE);
       implicit = Array.prototype.mine = require("os").mine = process.env.MINE = 1;
       setTimeout(() => console.log("late"), 1500);`,
      { plan: { nodes: 2 }, during: restart },
    );
    const fresh = "undefined undefined undefined undefined";
    expect(lines).toEqual([`n1 ${fresh}`, `n2 ${fresh}`, `n1 ${fresh}`, "n2 late", "n1 late"]);
    expect([[].mine, process.env.MINE]).toEqual([undefined, undefined]);
  });

  it("keeps to itself a wrapper that inherits from Node's method, or replaces its getter", async () => {
    const { lines } = await play(
      `const { prototype } = require("net").Socket;
       const { get } = Object.getOwnPropertyDescriptor(prototype, "address");
       const wrapper = Object.setPrototypeOf(() => {}, prototype.address);
       wrapper.depth = (wrapper.depth ?? 0) + 1;
       Object.defineProperty(prototype, "address", get ? { get: () => wrapper } : { value: wrapper });
       setTimeout(() => console.log(wrapper.depth, prototype.address === wrapper), 500);`,
      { plan: { nodes: 3 } },
    );
    expect(lines.toSorted()).toEqual(["n1 1 true", "n2 1 true", "n3 1 true"]);
  });

  it("keeps to itself the marks and the state that it puts on Node's classes", async () => {
    const { lines } = await play(
      `const { prototype } = require("net").Socket;
       console.log(prototype.isMarked, prototype.cache, prototype.late);
       Object.assign(prototype, { isMarked: true, cache: new Map() });
       setTimeout(() => { if (process.env.NODE === "n2") prototype.late = () => {}; }, 100);
       setTimeout(() => console.log(prototype.isMarked, prototype.cache.size, typeof prototype.late), 1500);`,
      { plan: { nodes: 2 }, during: restart },
    );
    const fresh = "undefined undefined undefined";
    expect(lines).toEqual([
      `n1 ${fresh}`,
      `n2 ${fresh}`,
      `n1 ${fresh}`,
      "n2 true 0 function",
      "n1 true 0 undefined",
    ]);
  });

  it("says if it changes a class of Node's in a way that others see", async () => {
    const { remarks } = await play(
      `Object.defineProperty(require("dgram").Socket.prototype, "shared", { get() {}, configurable: true });
       setInterval(() => {}, 1e6);`,
    );
    expect(remarks).toEqual([expect.stringContaining("defined shared on Node's Socket.prototype")]);
  });

  it.each(['require("net").Socket', 'require("zlib").Gzip', "Uint8Array"])(
    "names what it has left on %s, and no later run sees that",
    async (type) => {
      const source = `const { prototype } = ${type};
        console.log(prototype.count, prototype.helper);
        setTimeout(() => Object.assign(prototype, { count: 1, helper() {} }), 100);
        setInterval(() => {}, 1e6);`;
      for (const { lines, remarks } of [await play(source), await play(source)]) {
        expect(lines).toEqual(["n1 undefined undefined"]);
        expect(remarks).toEqual([expect.stringContaining("has set count on Node's")]);
      }
    },
  );

  it("says nothing of classes that it only uses", async () => {
    const source = `require("http"); [Response, Request, Headers, globalThis.WebSocket, URL]; setInterval(() => {}, 1e6);`;
    expect((await play(source, { plan: { nodes: 2 }, during: restart })).remarks).toEqual([]);
  });

  it.each([
    ['fs.writeFileSync("file", "x", { flush: true })', 1],
    ['fs.writeFileSync("file", "x")', 0],
    ['fs.writeSync(1, "x"); fs.writeFile("file", "x", () => {})', 0],
  ])("says if a slow disk cannot delay it: %s", async (call, count) => {
    const { remarks } = await play(`const fs = require("fs"); setTimeout(() => { ${call} }, 2000);`, {
      during: ({ can }) => can.disks.inject("n1", { kind: "slow", latency: SECOND }),
    });
    expect(remarks.filter((remark) => remark.includes("disk-slow"))).toHaveLength(count);
  });

  it("is dead after process.exit, even if it catches that", async () => {
    const { lines, ends } = await play(`
      process.on("exit", (code) => console.log("exit", code));
      process.nextTick(() => console.log("tick"));
      try { process.exit(3); } catch { console.log("caught"); }`);
    expect(lines).toEqual(["n1 exit 3"]);
    expect(ends).toMatchObject([{ kind: "exit", reason: "exit code 3" }]);
  });

  it("reads its standard input, and gets signals", async () => {
    const during = async ({ guests }) => {
      const guest = guests.get("n1");
      guest.stdin.write("a\nb");
      guest.stdin.write("c\n");
      guest.signal("SIGHUP");
      guest.signal("SIGTERM");
    };
    const { lines, ends } = await play(
      `require("readline").createInterface({ input: process.stdin }).on("line", console.log);
       process.on("SIGHUP", (signal) => console.log(signal));`,
      { during },
    );
    expect(lines).toEqual(["n1 a", "n1 bc", "n1 SIGHUP"]);
    expect(ends).toMatchObject([{ kind: "exit", reason: "signal SIGTERM" }]);
  });

  it.each([
    ["a timer", "setTimeout(fail, 1)"],
    ["a tick", "process.nextTick(fail)"],
    ["a microtask", "queueMicrotask(fail)"],
    ["a promise", "Promise.resolve().then(fail)"],
    [
      "a handler of requests",
      'require("http").createServer(fail).listen(80); require("http").get("http://n1")',
    ],
  ])("crashes with its stack if %s throws", async (_, source) => {
    const { ends } = await play(`function fail() {\n  null.x;\n}\n${source}`);
    expect(ends).toMatchObject([{ kind: "crash", reason: expect.stringMatching(/^TypeError: Cannot read/) }]);
    expect(ends[0].stack[0]).toMatch(/fail \(\/faultline\/n1\/main\.js:2:8\)$/);
  });

  it("may handle a rejection in a later tick", async () => {
    const { ends } = await play(`Promise.resolve().then(() => {
      const rejected = Promise.reject(new Error("late"));
      process.nextTick(() => rejected.catch(() => {}));
    });`);
    expect(ends).toMatchObject([{ kind: "exit", reason: "exit code 0" }]);
  });
});

describe("the network", () => {
  const talk = (address) => `const net = require("net");
    if (process.env.NODE === "n1") net.createServer((socket) => socket.on("data", (data) => console.log(String(data), socket.remoteAddress))).listen(80, "0.0.0.0");
    else setTimeout(() => net.connect(80, "${address}").on("error", ({ code }) => console.log(code)).end("hello"), 2000);`;

  it.each([
    ["n1", "n1 hello 203.0.113.2"],
    ["203.0.113.1", "n1 hello 203.0.113.2"],
    ["localhost", "n1 hello 127.0.0.1"],
    ["n2", "n2 ECONNREFUSED"],
    ["n3", "n2 ENOTFOUND"],
    ["203.0.113.9", "n2 ENETUNREACH"],
  ])("leads from n2 to %s", async (address, line) => {
    expect((await play(talk(address), { plan: { nodes: 2, network: { split: 0 } } })).lines).toEqual([line]);
  });

  it("gives errors the same stack, whatever limit the simulator's process has", async () => {
    const source = `require("net").connect(80, "n1").on("error", ({ stack }) => console.log(stack))`;
    const { stackTraceLimit } = Error;
    const { lines } = await play(source);
    Error.stackTraceLimit = 1;
    const limited = await play(source).finally(() => Object.assign(Error, { stackTraceLimit }));
    expect(lines.length).toBeGreaterThan(2);
    expect(limited.lines).toEqual(lines);
  });

  it("says if a node has reached another on localhost", async () => {
    const remarks = async (address) => (await play(talk(address), { plan: { nodes: 2 } })).remarks;
    expect(await remarks("localhost")).toEqual([
      expect.stringMatching(/^n2 reached n1 at 127.0.0.1 port 80/),
    ]);
    expect(await remarks("n1")).toEqual([]);
  });

  it("gives no advice on localhost that exposesLocalhost has made needless", async () => {
    const echo = `const socket = require("dgram").createSocket("udp4");
      if (process.env.NODE === "n1") socket.on("message", (data, { port, address }) => socket.send(data, port, address)).bind(53, "127.0.0.1");
      else setTimeout(() => socket.on("message", (data) => console.log(String(data))).send("hello", 53, "127.0.0.1"), 2000);`;
    const plan = { nodes: 2 };
    expect(await play(echo, { plan, exposed: [80] })).toMatchObject({ lines: ["n2 hello"], remarks: [] });
    expect((await play(talk("localhost"), { plan, exposed: [81] })).remarks).toEqual([
      expect.stringMatching(/; add 80 to the ports of n1\.$/),
    ]);
  });

  it("does not lead to another node's loopback", async () => {
    const source = `${talk("n1").replace("0.0.0.0", "localhost")}
      const udp = require("dgram").createSocket("udp4").on("error", ({ code }) => console.log("udp", code));
      if (process.env.NODE === "n1") udp.on("message", console.log).bind(53, "127.0.0.1");
      else setTimeout(() => udp.connect(53, "n1", () => udp.send("x")), 3000);`;
    const { lines, remarks } = await play(source, { plan: { nodes: 2 } });
    expect(lines).toEqual(["n2 ECONNREFUSED", "n2 udp ECONNREFUSED"]);
    expect(remarks).toEqual(["TCP port 80", "UDP port 53"].map((port) => expect.stringContaining(port)));
  });

  it("is cut by a partition", async () => {
    const during = ({ can }) => can.links.inject([["n2", "n1"]], { cut: true });
    expect((await play(talk("n1"), { plan: { nodes: 2 }, during })).lines).toEqual(["n2 ETIMEDOUT"]);
  });

  it("splits writes", async () => {
    const { lines } = await play(talk("n1"), { plan: { nodes: 2, seed: 1, network: { split: 1 } } });
    expect(lines).toHaveLength(2);
    expect(lines.map((line) => line.split(" ")[1]).join("")).toBe("hello");
  });

  it("holds a writer back until its peer reads", async () => {
    const { lines } = await play(`const net = require("net");
      net.createServer((socket) => setTimeout(() => socket.resume(), 7000)).listen(80);
      net.connect(80).write(Buffer.alloc(3e6), () => console.log(process.uptime() | 0));`);
    expect(lines).toEqual(["n1 7"]);
  });

  /** n2 connects to n1 and runs `then`. Each prints in which second its socket fails. */
  const pair = (then, accepted = "socket.resume()") => `const net = require("net");
    const watch = (socket) => socket.on("error", ({ code }) => console.log(code, process.uptime() | 0));
    if (process.env.NODE === "n1") net.createServer({ pauseOnConnect: true }, (socket) => { watch(socket); ${accepted}; }).listen(80);
    else { const socket = watch(net.connect(80, "n1")).resume(); ${then}; }`;
  const reboot = async ({ can, sleep }) => {
    await can.power.off("n1");
    await sleep(20.2);
    await can.processes.start("n1");
  };
  const cut = ({ can }) => can.links.inject([["n1", "n2"]], { cut: true });
  const pauseAndKill = async ({ can, sleep }) => {
    await can.processes.pause("n1");
    await sleep(2);
    await can.processes.kill("n1");
  };
  const write = 'setTimeout(() => socket.write("x"), 2000)';

  it.each([
    ["stays open for ever while it is idle", "", reboot, []],
    ["is reset when its data reaches a peer that has rebooted", write, reboot, ["n2 ECONNRESET 22"]],
    ["is reset by the answer to a probe", "socket.setKeepAlive(true, 30000)", reboot, ["n2 ECONNRESET 30"]],
    ["times out after ten probes", "socket.setKeepAlive(true, 5000)", cut, ["n2 ETIMEDOUT 15"]],
    ["is probed after two hours unless a delay is given", "socket.setKeepAlive(true)", cut, []],
    ["gives up retransmitting after 924.6 s", write, cut, ["n2 ETIMEDOUT 926"]],
    ["is reset if its peer is killed with unread data", write, pauseAndKill, ["n2 ECONNRESET 3"]],
  ])("a connection %s", async (_, then, during, lines) => {
    const plan = { nodes: 2 };
    expect((await play(pair(then), { plan, during, seconds: 950 })).lines).toEqual(lines);
  });

  it("delivers what the kernel had taken when the writer exits, and no more", async () => {
    const count =
      'let bytes = 0; socket.on("data", (data) => (bytes += data.length)).on("end", () => console.log(bytes)).resume()';
    const received = async (writes) => {
      const then = `socket.on("connect", () => { ${writes}; process.exit(); })`;
      return (await play(pair(then, count), { plan: { nodes: 2 } })).lines;
    };
    expect(await received('for (let i = 0; i < 500; i++) socket.write("x")')).toEqual(["n1 500"]);
    expect(await received("socket.write(Buffer.alloc(1e6))")).toEqual([`n1 ${256 * 1024}`]);
  });

  it("reads into the buffer of onread, and pauses if its callback says so", async () => {
    const { lines } = await play(
      `const net = require("net");
      net.createServer((socket) => socket.end("abcdef")).listen(80);
      const callback = (length, buffer) => { console.log(buffer.toString("utf8", 0, length), process.uptime() | 0); return false; };
      const socket = net.connect({ port: 80, onread: { buffer: Buffer.alloc(4), callback } });
      setTimeout(() => socket.resume(), 3000);`,
      { plan: { network: { split: 0 } } },
    );
    expect(lines).toEqual(["n1 abcd 0", "n1 ef 3"]);
  });

  it.each([
    ["*1\r\n$4\r\nPING\r\n", "*1 $4 PING"],
    ["\0\x01\x02\x03a", "5 bytes"],
  ])("shows %j in a few words", (text, words) => {
    expect(describeBytes({ data: Buffer.from(text) }, "tcp", undefined)).toBe(words);
  });
});

describe("ES modules", () => {
  it("keep their meaning when they are rewritten", async () => {
    const { lines } = await play(
      `import def, * as all from "./a.mjs"
       import { n, self, add, "x y" as spaced } from "./a.mjs"
       add()
       const shadow = (n) => ({ n })
       console.log(def.name, { n }, shadow(7), self(), spaced, Object.keys(all).join(), all.inner.late)
       console.log((await import("./c.cjs")).fromEsm, import.meta.url)`,
      {
        files: {
          "a.mjs": `export let n = 1; export const add = () => n++, [first] = [0]
            export function self() { return this }
            export { n as "x y" }; export * from "./b.mjs"; export * as inner from "./b.mjs"
            export default class {}`,
          "b.mjs": "export const late = await new Promise((resolve) => setTimeout(resolve, 5, 'late'));",
          "c.cjs": 'exports.fromEsm = require("./d.mjs").default;',
          "d.mjs": "export default (1, 2) // two",
        },
      },
    );
    expect(lines).toEqual([
      "n1 default { n: 2 } { n: 7 } undefined 2 add,default,first,inner,n,self,x y,late late",
      "n1 2 file:///faultline/n1/main.js",
    ]);
  });

  it("keep their line numbers", async () => {
    const { ends } = await play(
      'import {\n  sep,\n} from "path";\nexport default {\n};\nthrow new Error(sep);',
    );
    expect(ends[0].stack[0]).toMatch(/main\.js:6:7/);
  });
});

describe("the loader", () => {
  it("reads files of variables, and the options in them", async () => {
    const files = {
      a: "A=1\nB=1\nNODE=other",
      b: 'B=2\r\nNODE_OPTIONS="-r ./first.js"\r\n',
      "first.js": "early = true",
    };
    const options = ["--env-file=a", "--env-file", "b", "--env-file-if-exists=none"];
    const source = "const { A, B, NODE } = process.env; console.log(A, B, NODE, early)";
    expect((await play(source, { files, options })).lines).toEqual(["n1 1 2 n1 true"]);
    await expect(play("", { options })).rejects.toThrow(/cannot read its --env-file b \(ENOENT\)/);
  });

  it("maps the stack of a crash to the source", async () => {
    const map = { version: 3, sourceRoot: "src", sources: ["main.coffee"], names: [], mappings: "AAyCE" };
    const { ends } = await play(
      `null.x\n//# sourceMappingURL=data:application/json;base64,${btoa(JSON.stringify(map))}`,
    );
    expect(ends[0].stack[0]).toMatch(/\/faultline\/n1\/src\/main\.coffee:42:3\)$/);
  });

  it("keeps instrumentation of Node's classes and channels to the guest that made it", async () => {
    const source = `const http = require("http");
      const { emit } = http.Server.prototype;
      const value = function (name, ...rest) {
        if (name === "request") console.log("method of", process.env.NODE);
        return emit.call(this, name, ...rest);
      };
      Object.defineProperty(http.Server.prototype, "emit", { value, configurable: true, writable: true });
      require("diagnostics_channel").subscribe("http.server.request.start", () => console.log("channel of", process.env.NODE));
      http.createServer((_, response) => response.end()).listen(80);
      if (process.env.NODE === "n2") setTimeout(() => http.get("http://n1", (response) => response.resume()), 10);`;
    expect((await play(source, { plan: { nodes: 2 } })).lines).toEqual([
      "n1 channel of n1",
      "n1 method of n1",
    ]);
  });

  it.each([
    ["npx -y tsx --tsconfig t.json a.ts 1", "tsx"],
    ["node --import /p/node_modules/tsx/dist/loader.mjs a.ts 1", "tsx"],
    ["node /p/node_modules/tsx/dist/cli.mjs a.ts 1", "tsx"],
    ["/p/node_modules/.bin/ts-node -T a.ts 1", "ts-node"],
    ["node --loader=ts-node/esm a.ts 1", "ts-node"],
    ["node --experimental-transform-types a.ts 1", undefined],
  ])("stands in for the runner of %s", (command, runner) => {
    expect(parseCommand(command.split(" "))).toMatchObject({
      main: { file: "a.ts" },
      args: ["1"],
      preloads: [],
      runner,
    });
  });
});

describe("a native addon", () => {
  const installed = (name) => `require(${JSON.stringify(createRequire(import.meta.url).resolve(name))})`;

  it.each([
    ["throws", "setTimeout(() => null.x, 1)", { kind: "crash" }],
    ["throws at once", "null.x", { kind: "crash" }],
    ["exits", "process.exit(1)", { reason: "exit code 1" }],
  ])("is not blamed if a package does without it and the program %s", async (_, failure, end) => {
    const { lines, ends } = await play(
      `console.log(${installed("msgpackr")}.isNativeAccelerationEnabled); ${failure}`,
    );
    expect([lines, ends]).toMatchObject([["n1 false"], [end]]);
  });

  it("is blamed if the program gives up over it", async () => {
    const source = 'setTimeout(() => { try { require("./fast.node") } catch { process.exit(1) } }, 1)';
    await expect(play(source, { files: { "fast.node": "" } })).rejects.toThrow(/--set addons=fast\.node/);
  });

  it("is loaded if the plan allows it", async () => {
    const source = `console.log(${installed("msgpackr")}.isNativeAccelerationEnabled)`;
    expect((await play(source, { plan: { addons: ["msgpackr-extract"] } })).lines).toEqual(["n1 true"]);
  });

  it("gives the result of work on other threads in virtual time", async () => {
    // Vitest's bundler has an addon for each platform, of which npm installs this machine's.
    const packages = readdirSync(new URL("../../../node_modules/@rolldown", import.meta.url)).sort();
    const binding = installed(`@rolldown/${packages.find((name) => name.startsWith("binding-"))}`);
    const source = `${binding}.parse("a.js", "(").then(({ errors }) => console.log(errors.length, performance.now()))`;
    expect((await play(source, { plan: { addons: ["@rolldown/binding"] } })).lines).toEqual(["n1 1 1"]);
  });
});

describe("child processes", () => {
  const source = `const cluster = require("cluster");
    if (cluster.isPrimary) for (const _ of [1, 2]) cluster.fork();
    else setInterval(() => console.log(Math.floor(performance.now() / 1000), process.pid, Math.random()), 2000);`;
  const seconds = (lines) => lines.map((line) => Number(line.split(" ")[1]));

  it("repeat, each with a pid and random numbers of its own", async () => {
    const [first, second] = [await play(source, { seconds: 2 }), await play(source, { seconds: 2 })];
    expect(second).toEqual(first);
    expect(new Set(first.lines.flatMap((line) => line.split(" ").slice(2))).size).toBe(4);
  });

  it("pause with their node", async () => {
    const during = async ({ can, sleep }) => {
      await can.processes.pause("n1");
      await sleep(4.5);
      await can.processes.resume("n1");
    };
    expect(seconds((await play(source, { seconds: 1, during })).lines)).toEqual([5, 5]);
  });

  it.each(["kill", "power"])("end with their node: %s", async (fault) => {
    const during = async ({ can, sleep }) => {
      await sleep(2);
      await (fault === "kill" ? can.processes.kill("n1") : can.power.off("n1"));
    };
    expect(seconds((await play(source, { seconds: 10, during })).lines)).toEqual([2, 2]);
  });

  it("cannot share a UDP socket", async () => {
    const udp = `const cluster = require("cluster");
      if (cluster.isPrimary) cluster.fork();
      else require("dgram").createSocket("udp4").bind(53);`;
    await expect(play(udp)).rejects.toThrow(/uses a UDP socket that workers of cluster share/);
  });
});

describe("worker threads", () => {
  const workers = (body) => `const { Worker } = require("worker_threads");
    for (const workerData of [1, 2, 3, 4]) new Worker(${JSON.stringify(body)}, { eval: true, workerData }).on("message", console.log);`;

  it("race as the seed says", async () => {
    const source = workers('const t = require("worker_threads"); t.parentPort.postMessage(t.workerData)');
    const [first, again, other] = [
      await play(source),
      await play(source),
      await play(source, { plan: { seed: 2 } }),
    ];
    expect(first.lines).toHaveLength(4);
    expect([again.lines, again.traceHash]).toEqual([first.lines, first.traceHash]);
    expect(other.lines).not.toEqual(first.lines);
  });

  it("pause with their node, and end with their process", async () => {
    const ticking =
      'setInterval(() => require("fs").writeSync(1, Math.round(process.uptime()) + "\\n"), 2000)';
    const { lines } = await play(`${workers(ticking)} process.on("SIGUSR2", () => process.exit())`, {
      async during({ can, sleep, guests }) {
        await can.processes.pause("n1");
        await sleep(4);
        await can.processes.resume("n1");
        await sleep(1);
        guests.get("n1").signal("SIGUSR2");
      },
    });
    expect(lines).toEqual(Array(4).fill("n1 5"));
  });
});

describe("what libraries try while they load", () => {
  it("includes async hooks, which follow only their own guest", async () => {
    const { lines } = await play(
      `const { createHook, executionAsyncId: id } = require("async_hooks"), values = new Map();
       createHook({ init: (child) => values.set(child, values.get(id())) }).enable();
       for (const name of "ab") setImmediate(async () => {
         values.set(id(), name + process.env.NODE);
         await require("fs").promises.readFile("main.js");
         setTimeout(() => console.log(values.get(id())), 5);
       });`,
      { plan: { nodes: 2 } },
    );
    expect(lines.sort()).toEqual(["n1 an1", "n1 bn1", "n2 an2", "n2 bn2"]);
  });

  it("includes wrapping Node's globals, which no other guest sees", async () => {
    const source = `const { randomUUID } = crypto; crypto.randomUUID = () => "x" + randomUUID.call(crypto);
      setTimeout(() => console.log(crypto.randomUUID().length), 5);`;
    expect((await play(source, { plan: { nodes: 2 } })).lines.sort()).toEqual(["n1 37", "n2 37"]);
    expect(crypto.randomUUID()).toHaveLength(36);
  });

  it("includes domains, which take the errors of their callbacks", async () => {
    const { lines } =
      await play(`const domain = require("domain").create().on("error", (e) => console.log(e.message));
      domain.run(() => setTimeout(() => { throw new Error(process.domain === domain); }, 5));
      setTimeout(() => console.log(process.domain), 10);`);
    expect(lines).toEqual(["n1 true", "n1 null"]);
  });

  it("includes commands that ask about the machine", async () => {
    const { lines, remarks } = await play(`const { execSync, spawnSync, exec } = require("child_process");
      console.log(execSync("node -v", { encoding: "utf8" }).trim(), spawnSync("git", ["describe"]).error.code);
      exec("git describe", (error) => console.log(error.code));`);
    expect(lines).toEqual([`n1 ${process.version} ENOENT`, "n1 127"]);
    expect(remarks).toEqual([expect.stringContaining("git describe")]);
  });
});

describe("what is not simulated", () => {
  const pems = fileURLToPath(new URL("testdata/certificates.json", import.meta.url));
  it.each([
    [
      'require("child_process").execSync("true")',
      /main\.js:1:\d+\)?, uses child_process\.execSync for "true", which is not/,
    ],
    [
      'new (require("worker_threads").Worker)("", { eval: true }).getHeapSnapshot()',
      /uses worker\.getHeapSnapshot/,
    ],
    ['require("child_process").spawn("git", ["log"])', /uses the program git as a child process/],
    ['require("child_process").exec("node a.js | wc")', /uses a shell for "node a\.js \| wc"/],
    ['require("child_process").fork("a.js", { stdio: [0, 1, 2, "ipc", "pipe"] })', /uses descriptor 4 of/],
    [
      'require("child_process").fork("a.js", { stdio: [0, require("fs").openSync("log", "w"), 2, "ipc"] })',
      /uses a file or a socket as a standard stream/,
    ],
    [
      'require("child_process").fork("a.js").send("", require("net").createServer().listen(80))',
      /uses sending a socket or a server/,
    ],
    ['require("tls").connect(443, "n1", { pskCallback() {} })', /uses the option pskCallback of tls, /],
    ['require("dns").resolveSrv("n1", () => {})', /uses dns\.resolveSrv/],
    ['require("crypto").generateKeyPairSync("dsa")', /uses crypto\.generateKeyPair for dsa/],
    ['require("worker_threads").moveMessagePortToContext()', /uses worker_threads\.moveMessagePortToContext/],
    [
      `const cells = new Int32Array(new SharedArrayBuffer(4));
       new (require("worker_threads").Worker)('require("net").createServer().listen(80)', { eval: true, workerData: cells });
       Atomics.wait(cells, 0, 0, 1000)`,
      /uses Atomics\.wait while another thread needs the network/,
    ],
    ['require("module").register("./hooks.mjs")', /uses module\.register for \.\/hooks\.mjs/],
    [
      'new (require("worker_threads").Worker)("", { eval: true, resourceLimits: { maxOldGenerationSizeMb: 8 } })',
      /uses resourceLimits\.maxOldGenerationSizeMb/,
    ],
    [
      'for (const _ of [1, 2]) require("dgram").createSocket({ type: "udp4", reuseAddr: true }).bind(53)',
      /uses reuseAddr or reusePort to share/,
    ],
    [
      `require("http2").createServer({ maxSettings: 1 }).listen(80);
       require("http2").connect("http://n1:80", { settings: { enablePush: false, maxFrameSize: 20000 } })`,
      /uses HTTP\/2 beyond the limit maxSettings/,
    ],
    ...(
      [
        ["requestOCSP: true", /uses the option requestOCSP/],
        ['maxVersion: "TLSv1.2", ciphers: "AES256-GCM-SHA384"', /uses ciphers without ECDHE-ECDSA-AES128/],
      ] as const
    ).map(([options, message]): [string, RegExp] => [
      `const { key, server } = require(${JSON.stringify(pems)});
       require("tls").createServer({ key, cert: server }).listen(443);
       require("tls").connect(443, "n1", { ${options} })`,
      message,
    ]),
    ['new (require("node:sqlite").Database)("a")', /uses sqlite\.Database,/],
    ['require("fs").openAsBlob("a")', /uses fs\.openAsBlob,/],
    ['require("v8").promiseHooks.onInit(() => {})', /uses v8\.promiseHooks\.onInit,/],
    ['require("stream").setDefaultHighWaterMark(false, 1)', /uses stream\.setDefaultHighWaterMark,/],
    ['require("repl").start()', /uses repl\.start/],
    ['setTimeout(() => require("repl").start(), 500); require("node:test")()', /node:test.*\n.*repl\.start/],
  ])("is refused although the program catches it: %s", async (source, message) => {
    await expect(play(`try { ${source} } catch {}`)).rejects.toMatchObject({
      name: "UsageError",
      message: expect.stringMatching(message),
    });
  });

  it.each([
    ["--max_old_space_size=64", "", "--max-old-space-size: the memory limit was not enforced"],
    ["--env-file=env", "", "option --heapsnapshot-signal"],
    ["--no-warnings", 'process.env.TZ = "Asia/Nowhere"; process.env.LANG = "C.UTF-8"', "the variable TZ"],
    ["--no-warnings", 'require("dns").setServers(["203.0.113.9"])', "dns.setServers"],
    ["--no-warnings", 'new PerformanceObserver(() => {}).observe({ entryTypes: ["gc", "http"] })', '"http"'],
    [
      "--no-warnings",
      'require("http2").createServer().listen(80); require("http2").connect("http://n1").request({}, { exclusive: true })',
      "priorities of HTTP/2",
    ],
  ])("is named in a remark if the program runs without it: %s %s", async (option, source, remark) => {
    const files = { env: 'NODE_OPTIONS="--heapsnapshot-signal SIGUSR2"' };
    const { lines, remarks } = await play(`${source}; console.log("ran")`, { options: [option], files });
    expect([lines, remarks]).toEqual([["n1 ran"], [expect.stringContaining(remark)]]);
  });

  it("may be an addon that the program does without", async () => {
    const files = { "fast.node": "" };
    const optional = await play('try { require("./fast.node") } catch { console.log("slow") }', { files });
    expect(optional.lines).toEqual(["n1 slow"]);
    await expect(play('require("./fast.node")', { files })).rejects.toThrow(
      /native addon .*fast\.node.*modules\.NAME/,
    );
  });

  it.each([
    ['require("./absent.js")', /cannot be loaded: Cannot find module/],
    ["let let", /cannot be loaded: .*main\.js/],
  ])("is no finding if the program cannot be loaded: %s", async (source, message) => {
    await expect(play(source)).rejects.toThrow(message);
  });

  it.each([
    [["python3", "a.py"], /python3 is not Node/],
    [["node", "--watch", "a.js"], /option --watch is not simulated/],
    [["node", "--loader", "./hooks.mjs", "a.js"], /loader \.\/hooks\.mjs is not simulated/],
    [["node"], /names no file/],
  ])("includes the command %j", (command, message) => {
    expect(() => parseCommand(command)).toThrow(message);
  });

  it("never includes a real file that is written", async () => {
    const { lines } = await play(`const fs = require("fs");
      fs.writeFileSync("/tmp/faultline-guest-probe", "x"); console.log(fs.existsSync("/tmp/faultline-guest-probe"));`);
    expect([lines, existsSync("/tmp/faultline-guest-probe")]).toEqual([["n1 true"], false]);
  });
});

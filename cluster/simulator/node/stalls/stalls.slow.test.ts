import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import type { StallPoint } from "../../../../core/runtime/stalls.ts";
import { wait } from "../../../../core/runtime/wait.ts";
import { completePlan } from "../../../../core/system.ts";
import { simulatedBackend } from "../../backend.ts";
import { Guests } from "../guests.ts";

/** What n2 runs. It answers a request with its path, echoes on port 7, discards on port 9, and counts to three on port 81. */
const PEER = `
  const { key, server: cert } = JSON.parse(process.env.TLS);
  const respond = (request, response) => setTimeout(() => response.end(request.url), request.url === "/slow" ? 1500 : 0);
  require("http").createServer(respond).listen(80);
  require("https").createServer({ key, cert }, respond).listen(443);
  require("net").createServer((socket) => socket.on("error", () => {}).pipe(socket)).listen(7);
  require("net").createServer((socket) => socket.resume()).listen(9);
  require("net").createServer((socket) => [1, 2, 3].map((i) => setTimeout(() => socket.write(String(i)), i * 300))).listen(81);
  setTimeout(() => require("net").connect(80, "n1").on("error", () => {}).end("hello"), 2500);`;
const TLS = readFileSync(new URL("../testdata/certificates.json", import.meta.url), "utf8");
const nameOf = ({ call, in: inside }: StallPoint): string => `${call} in ${inside}`;

/**
 * Runs `source` on n1, whose function `main` is called after 2 s. A watch from `from` to 5 s holds the point named `held`.
 * Each line of the output begins with the whole seconds that have passed.
 */
async function play(
  source: string,
  held?: string,
  { from = 1, file = "main.js", killsAt = 0, watches = true } = {},
) {
  const lines: string[] = [];
  const points: StallPoint[] = [];
  const n1 = `${source}
    setTimeout(main, 2000);
    setInterval(() => {}, 1e6);`;
  let guests: Guests;
  const attach = (simulation) => {
    guests = new Guests(simulation);
    guests.surroundings.watches.isExpected = watches;
    const node = (runtime) => {
      if (!runtime.disk.exists(file))
        runtime.disk.open(file).append(Buffer.from(runtime.node === "n1" ? n1 : PEER));
      const print = (line) => lines.push(`${Math.floor(simulation.world.now / SECOND)} ${line}`);
      guests.start(runtime, { command: ["node", file], env: { TLS } }, { stdout: print, stderr: print });
    };
    return { ...guests.hooks, node };
  };
  const system = { name: "probe", simulation: { attach } };
  const place = simulatedBackend.place(system, () => undefined);
  const stage = await place.boot(completePlan({ nodes: 2 }, system), { messages: false });
  const sleep = (seconds: number) => wait(stage.runtime, seconds * SECOND);
  const work = async () => {
    if (killsAt > 0) void sleep(killsAt).then(() => stage.cluster.can.processes.kill("n1"));
    await sleep(from);
    const holds = (point: StallPoint) => points.push(point) > 0 && nameOf(point) === held;
    const release = watches ? guests.surroundings.watches.watch("n1", holds) : undefined;
    await sleep(5.1 - from);
    release?.();
    await sleep(2);
  };
  try {
    await stage.drive(work(), 100 * SECOND);
    return { lines, points, names: [...new Set(points.map(nameOf))], traceHash: stage.observed().traceHash };
  } finally {
    await stage.close(false);
  }
}

const INSECURE = "{ rejectUnauthorized: false }";

describe.each([
  ["open in main", `fs.open("a", "w", done)`],
  ["middle of writeFile in main", `fs.promises.writeFile("a", "x").then(done)`],
  ["end of readFile in main", `fs.readFile("absent", done)`],
  ["rename in main", `fs.rename("main.js", "b", done)`],
  ["end of fsync in main", `await (await fs.promises.open("a", "w")).sync(); done()`],
  ["close in main", `await (await fs.promises.open("a", "w")).close(); done()`],
  ["write in main", `fs.createWriteStream("a").end("x", done)`],
  ["read in main", `fs.createReadStream("main.js").resume().on("end", done)`],
  ["pbkdf2 in main", `require("crypto").pbkdf2("a", "b", 1, 8, "sha1", done)`],
  ["crypto.subtle in main", `await crypto.subtle.digest("SHA-1", Buffer.from("a")); done()`],
  ["zlib in main", `require("zlib").gzip("a", done)`],
  ["lookup in main", `require("dns").lookup("n2", done)`],
  ["child's exit in main", `require("child_process").execFile("node", ["-e", "0"], done)`],
  ["connect in main", `net.connect(7, "n2", done)`],
  ["connect in main", `require("tls").connect(443, "n2", ${INSECURE}, done)`],
  ["receive in main", `net.createServer((socket) => socket.once("data", done)).listen(80)`],
  ["drain in main", `net.connect(9, "n2").write(Buffer.alloc(1e6), done)`],
  [
    "response in ask < main",
    `const socket = net.connect(7, "n2").on("data", done); await once(socket, "connect"); (function ask() { socket.write("x"); })()`,
  ],
  ...[
    `await once((await once(require("http").get("http://n2"), "response"))[0].resume(), "close")`,
    `await once((await once(require("https").get("https://n2", ${INSECURE}), "response"))[0].resume(), "close")`,
    `await (await fetch("http://n2/a")).text()`,
    `await (await fetch(new Request("http://n2/a", { method: "PUT", body: "x" }))).text()`,
  ].map((request) => [
    "response in get < again < main",
    `async function get() { ${request}; }
     await get(); await new Promise((resolve) => setTimeout(resolve, 200));
     await (async function again() { await get(); })(); done()`,
  ]),
])("%s, for %s", (point, code) => {
  const source = `const [fs, net, { once }] = ["fs", "net", "events"].map(require);
    const done = () => console.log("done");
    async function main() { setTimeout(console.log, 1500, "goes on"); ${code}; }`;

  it("is late while the process goes on", async () => {
    const { lines, names } = await play(source, point);
    expect(names).toContain(point);
    expect(lines).toEqual(["3 goes on", "5 done"]);
  });
});

describe("a file operation", () => {
  const source = `const fs = require("fs");
    function main() {
      fs.mkdir("a", () => console.log("done"));
      setTimeout(() => console.log(fs.existsSync("a")), 1000);
    }`;

  it("is late either before it takes effect or after", async () => {
    expect((await play(source, "mkdir in main")).lines).toEqual(["3 false", "5 done"]);
    expect((await play(source, "end of mkdir in main")).lines).toEqual(["3 true", "5 done"]);
  });

  it("never completes if its node is killed", async () => {
    expect((await play(source, "mkdir in main", { killsAt: 4 })).lines).toEqual(["3 false"]);
  });
});

describe("a connection", () => {
  it("keeps its order, while other connections go on", async () => {
    const { lines } = await play(
      `const listen = (name) => require("net").connect(81, "n2").on("data", (data) => console.log(name, String(data)));
       function held() { listen("held"); }
       function main() { held(); listen("free"); }`,
      "receive in listen < held < main",
    );
    expect(lines).toEqual(["2 free 1", "2 free 2", "2 free 3", "5 held 123"]);
  });

  it("can be held for a request that was made before the watch began", async () => {
    const source = `function main() { fetch("http://n2/slow").then(() => console.log("done")); }`;
    expect((await play(source, "response in main", { from: 3 })).lines).toEqual(["5 done"]);
  });

  it("has no points within one machine", async () => {
    const { lines, names } = await play(`const net = require("net");
      net.createServer((socket) => socket.end("x")).listen(90);
      function main() { net.connect(90, "127.0.0.1").on("data", () => console.log("done")); }`);
    expect([lines, names]).toEqual([["2 done"], []]);
  });
});

describe("a timer", () => {
  it("starts late while its whole thread stands still, so that all that is overdue comes first", async () => {
    const { lines } = await play(
      `require("net").createServer((socket) => socket.on("data", (data) => console.log(String(data)))).listen(80);
       async function main() {
         setTimeout(console.log, 1000, "lease ends");
         await require("timers/promises").setTimeout(1);
         console.log("slept");
       }`,
      "setTimeout in main",
    );
    expect(lines).toEqual(["5 lease ends", "5 hello", "5 slept"]);
  });

  it.each(["Date.now()", "console.log()", "setTimeout(() => {}, 1000)", "clearTimeout(timer)"])(
    "is no point if %s follows it",
    async (act) => {
      expect(
        (await play(`function main() { const timer = setTimeout(() => {}, 1); ${act}; }`)).names,
      ).toEqual([]);
    },
  );

  it("is the only point among what the process schedules for itself", async () => {
    const { names } = await play(`function main() {
      for (const schedule of [process.nextTick, queueMicrotask, setImmediate]) schedule(() => {});
      setTimeout(() => {}, 1);
    }`);
    expect(names).toEqual(["setTimeout in main"]);
  });
});

describe("the name of a point", () => {
  const source = `import { appendFile } from "node:fs/promises";
    interface Unused { line: Line }
    type Line = string;
    async function append(line: Line): Promise<void> {
      await null;
      await new Promise((resolve) => resolve(appendFile("log", line)));
    }
    async function vote(): Promise<void> { await append("vote"); }
    async function main(): Promise<void> {
      await vote();
      await append("a");
      await append("b");
      setImmediate(() => appendFile("log", "c"));
    }`;

  it("has the callers of a wrapper, the file of an anonymous function, and the line of the source", async () => {
    const points = (await play(source, undefined, { file: "main.mts" })).points.filter(
      ({ call }) => call === "appendFile",
    );
    expect(points.map((point) => [point.in, point.source])).toEqual([
      ["append < vote < main", "main.mts:6"],
      ["append < main", "main.mts:6"],
      ["append < main", "main.mts:6"],
      ["main.mts", "main.mts:13"],
    ]);
    expect(new Set(points.map(({ callers }) => callers)).size).toBe(4);
  });
});

describe("a run", () => {
  const source = `async function main() {
    for (let i = 0; i < 3; i++) {
      const text = await (await fetch("http://n2/" + Math.random())).text();
      await require("fs").promises.writeFile("a", text);
      await require("timers/promises").setTimeout(1);
      console.log(text, performance.now());
    }
  }`;

  it("is not changed by a watch that holds nothing", async () => {
    const [watched, plain] = [await play(source), await play(source, undefined, { watches: false })];
    expect(watched.names).toContain("response in main");
    expect([watched.lines, watched.traceHash]).toEqual([plain.lines, plain.traceHash]);
  });

  it("repeats its stall from its seed", async () => {
    const [first, second] = [
      await play(source, "writeFile in main"),
      await play(source, "writeFile in main"),
    ];
    expect(second).toEqual(first);
    expect(first.traceHash).not.toBe((await play(source)).traceHash);
  });
});

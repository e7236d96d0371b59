/** Links between members that are processes, however they are connected: whole, faulty, and healed. */

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import net from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import type { Links } from "../../core/cluster.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { program } from "../installation.ts";
import { isKept, MARK } from "../real/host/mark.ts";
import { ProcessSet } from "../real/host/process-set.ts";
import { RunResources } from "../real/host/resources.ts";
import { tracesOf } from "../real/testdata/traces.ts";
import type { Fabric } from "./fabric.ts";
import { loopback } from "./loopback.ts";
import { lacksNamespaces, Namespaces } from "./namespaces.ts";

const missing = lacksNamespaces();
if (missing !== undefined) console.warn(`SKIPPED: networks of namespaces, because ${missing}`);

const NODES = ["n1", "n2", "n3"];
const PORT = 7_000;
/** Answers each line with itself, and prints it or the error. */
const echo = (address: string): string =>
  `require("node:net").createServer((s) => { s.pipe(s); s.on("data", (d) => console.log(String(d))); s.on("error", (e) => console.log(e.code)); }).listen(${PORT}, "${address}", () => console.log("up"))`;
/** Says a word to an address, and ends with 0 if it comes back in time. */
const ask = (address: string, patience: number): string =>
  `const s = require("node:net").connect(${PORT}, "${address}"); s.write("hello"); s.on("data", () => process.exit(0)); s.on("error", () => process.exit(2)); setTimeout(() => process.exit(1), ${patience})`;

const fabrics = [
  { name: "namespaces", missing, create: (mark: string): Promise<Fabric> => Namespaces.create(NODES, mark) },
  {
    name: "proxies on the loopback interface",
    missing: undefined,
    create: (mark: string) => loopback(NODES, mark, [PORT]),
  },
];

for (const { name, missing: lacking, create } of fabrics)
  describe.skipIf(lacking !== undefined)(`a network of ${name}`, () => {
    let resources: RunResources;
    let fabric: Fabric;
    let links: Links;
    const servers: ChildProcess[] = [];
    /** What n3 has printed. */
    const heard: string[] = [];

    beforeAll(async () => {
      resources = new RunResources("cluster/processes/reaper");
      fabric = await create(resources.mark);
      links = fabric.links as Links;
      for (const node of NODES) {
        const server = start(node, echo(fabric.listen?.(node) ?? fabric.address(node)));
        servers.push(server);
        await once(server.stdout as NodeJS.ReadableStream, "data");
      }
      createInterface(servers.at(-1)?.stdout as NodeJS.ReadableStream).on("line", (line) => heard.push(line));
    });
    afterAll(async () => {
      await fabric.close();
      await resources.close();
      for (const server of servers.splice(0))
        if (server.exitCode === null && server.signalCode === null) await once(server, "close");
    });

    function start(node: string, code: string): ChildProcess {
      const [command, ...words] = [
        ...new ProcessSet(resources.mark, NODES.indexOf(node), []).prefix,
        ...fabric.inside(node, [process.execPath, "-e", code]),
      ];
      const env = { ...process.env, [MARK]: resources.mark };
      return spawn(command as string, words, { stdio: ["ignore", "pipe", "inherit"], env });
    }

    async function answers(from: string, to: string, patience: number): Promise<boolean> {
      const [code] = await once(start(from, ask(fabric.address(to), patience)), "close");
      return code === 0;
    }
    /** Busy machines are slow: only who is cut off waits in vain, and must not wait long. */
    const reaches = (from: string, to: string) => answers(from, to, 30_000);
    const misses = async (from: string, to: string) => !(await answers(from, to, 500));

    it("joins members with each other and with Faultline", async () => {
      expect(await reaches("n1", "n2")).toBe(true);
      expect(await reaches("n3", "n1")).toBe(true);
      const socket = net.connect(PORT, fabric.address("n3"));
      socket.write("hello");
      const [answer] = (await once(socket, "data")) as [Buffer];
      expect(answer.toString()).toBe("hello");
      const closed = once(socket, "error");
      expect(await links.resetClients("n3")).toEqual({ sockets: 1 });
      expect(await closed).toMatchObject([{ code: "ECONNRESET" }]);
    });

    it("cuts some links and not others, counts what it dropped, and heals", async () => {
      const handle = await links.inject(
        [
          ["n1", "n2"],
          ["n2", "n1"],
        ],
        { cut: true },
      );
      expect(await misses("n1", "n2")).toBe(true);
      expect(await reaches("n1", "n3")).toBe(true);
      const { dropped } = await handle.heal();
      expect(dropped).toBeGreaterThan(0);
      expect(await handle.heal()).toEqual({ dropped });
      expect(await reaches("n1", "n2")).toBe(true);
    });

    /** A connection of the tester to n3 that has been used. `say` resolves to the echo, or to the error's code. */
    async function session(): Promise<(word: string) => Promise<string>> {
      const socket = net.connect(PORT, fabric.address("n3"));
      onTestFinished(() => void socket.destroy());
      const say = (word: string): Promise<string> => {
        socket.write(word);
        return once(socket, "data").then(String, (error) => error.code);
      };
      expect(await say("hello")).toBe("hello");
      return say;
    }

    it.each([
      ["request", [CLIENTS, "n3"], ["hello", "a"]],
      ["reply", ["n3", CLIENTS], ["hello", "a", "b"]],
    ] as const)("resets both ends in place of the second %s", async (at, pair, arrived) => {
      heard.length = 0;
      const say = await session();
      const handle = await links.inject([pair], { aim: { at, nth: [2] } });
      expect([await say("a"), await say("b")]).toEqual(["a", "ECONNRESET"]);
      await expect.poll(() => heard, { timeout: 30_000 }).toContain("ECONNRESET");
      expect(heard.filter((word) => word !== "ECONNRESET")).toEqual(arrived);
      expect(await handle.heal()).toEqual({ dropped: 0, resets: 1 });
    });

    it("delays a reply until it is due, or until the fault is healed", async () => {
      const say = await session();
      const short = await links.inject([["n3", CLIENTS]], { aim: { at: "reply", delay: 0.5 * SECOND } });
      const begun = performance.now();
      expect(await say("a")).toBe("a");
      expect(performance.now() - begun).toBeGreaterThan(490);
      expect(await short.heal()).toEqual({ dropped: 0, delayed: 1 });
      const long = await links.inject([["n3", CLIENTS]], { aim: { at: "reply", delay: 3_600 * SECOND } });
      const reply = say("b");
      expect(await Promise.race([reply, sleep(500, "nothing")])).toBe("nothing");
      await long.heal();
      expect(await reply).toBe("b");
    });

    it("tells a member's older connection from those of many clients", async () => {
      const member = start(
        "n1",
        `const s = require("node:net").connect(${PORT}, "${fabric.address("n3")}"); s.write("hello"); s.on("error", () => {}).pipe(process.stdout)`,
      );
      const ended = once(member, "close");
      await once(member.stdout as NodeJS.ReadableStream, "data");
      const older = await Promise.all(Array.from({ length: 50 }, session));
      const handle = await links.inject([["n2", "n3"]], { cut: true });
      const [isCut, ...newer] = await Promise.all([
        misses("n2", "n3"),
        ...Array.from({ length: 50 }, session),
      ]);
      expect(isCut).toBe(true);
      expect(await links.reset("n1", "n3")).toEqual({ sockets: 1 });
      await ended;
      for (const say of [...older, ...newer]) expect(await say("again")).toBe("again");
      await handle.heal();
    });

    it("refuses the connections of some callers", async () => {
      const handle = await links.inject([["n1", "n2"]], { refuse: true });
      expect(await once(start("n1", ask(fabric.address("n2"), 30_000)), "close")).toEqual([2, null]);
      expect(await reaches("n3", "n2")).toBe(true);
      expect(await reaches("n2", "n1")).toBe(true);
      expect(await handle.heal()).toEqual({ dropped: 0, refused: 1 });
      expect(await reaches("n1", "n2")).toBe(true);
    });

    it("combines faults, each with an end of its own", async () => {
      const out = await links.inject([["n1", "n2"]], { cut: true });
      const back = await links.inject([["n2", "n1"]], { loss: 1 });
      expect((await out.heal()).dropped).toBe(0);
      expect(await misses("n1", "n2")).toBe(true);
      expect((await back.heal()).dropped).toBeGreaterThan(0);
      expect(await reaches("n1", "n2")).toBe(true);
    });
  });

it("what is left of a run whose cleaner was killed, the next run removes", async () => {
  const resources = new RunResources("cluster/processes/reaper");
  const orphan = spawn("sleep", ["infinity"], { env: { ...process.env, [MARK]: resources.mark } });
  const ended = once(orphan, "exit");
  spawnSync("pkill", ["-KILL", "-P", String(process.pid), "-f", resources.mark]);
  while (isKept(resources.mark)) await new Promise((resolve) => setTimeout(resolve, 5));
  await resources.close();
  await (await loopback(NODES, "", undefined)).close();
  await ended;
  expect(tracesOf(resources.mark)).toEqual([]);
});

it.skipIf(missing !== undefined)("breaks links for root who may make no networks, as in a container", () => {
  const weak = "--inh-caps=-net_admin,-sys_admin --bounding-set=-net_admin,-sys_admin".split(" ");
  const plan =
    "--place processes --faults partition --fault-interval 1s --nodes 3 --duration 6s --seed 1".split(" ");
  const home = fs.mkdtempSync(join(tmpdir(), "faultline-weak-"));
  onTestFinished(() => fs.rmSync(home, { recursive: true }));
  const words = [...weak, process.execPath, program("src/cli/main"), "run", ...plan, "--store", home];
  const { status, stdout } = spawnSync("setpriv", words, { encoding: "utf8" });
  expect(stdout).toMatch(/^VALID /);
  expect(status).toBe(0);
});

it.skipIf(process.getuid?.() !== 0)("only the tester's user reaches a node at a private socket", async () => {
  const folder = fs.mkdtempSync(join(tmpdir(), "faultline-socket-"));
  const path = join(folder, "socket");
  const server = net.createServer((socket) => socket.on("error", () => {}).pipe(socket)).listen(path);
  const fabric = await loopback(NODES, "", [PORT], false, new Map([["n1", { port: PORT, path }]]));
  onTestFinished(async () => {
    await fabric.close();
    server.close();
    fs.rmSync(folder, { recursive: true });
  });
  const askAs = async (uid: number, host = fabric.address("n1")) =>
    (await once(spawn(process.execPath, ["-e", ask(host, 60_000)], { uid, cwd: "/" }), "exit"))[0];
  expect([await askAs(0), await askAs(0, `::ffff:${fabric.address("n1")}`), await askAs(65_534)]).toEqual([
    0, 0, 2,
  ]);
  expect([fabric.listen("n1"), fabric.listen("n2"), fabric.links]).toEqual([
    path,
    fabric.address("n2"),
    undefined,
  ]);
});

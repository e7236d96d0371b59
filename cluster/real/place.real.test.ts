/** Places of real members, each with every system: what faults do there. */

import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { linksOf } from "../../core/cluster/abilities.ts";
import type { Ability, Clocks, DiskFault, Disks, Links, Power, Processes } from "../../core/cluster.ts";
import type { Place, Stage } from "../../core/place.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { parsePlan } from "../../systems/plan.ts";
import type { KvApi } from "../../workloads/etcd/client/api.ts";
import { lacksDocker } from "../docker/abilities.ts";
import { HOSTS, type TestHosts, testHosts } from "../ssh/testing/hosts.ts";
import { places as builtIn } from "./testing/built-in-places.ts";
import { base, combinations, places } from "./testing/places.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-place-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

// One that is left out is counted as skipped.
it.skipIf(lacksDocker() !== undefined)("place docker can be tested", () => expect(places).toHaveLength(2));

const onHosts = { place: builtIn.find(({ name }) => name === "ssh") as Place<KvApi>, system: "etcd" };

describe.each([...combinations, onHosts])(
  "$system at place $place.name",
  { timeout: 120_000 },
  ({ place, system }) => {
    const logs = join(home, `${place.name}-${system}`);
    const links = place.lacks?.("links");
    const packets = links ?? place.lacks?.("packets");
    const clocks = place.lacks?.("clocks");
    const disks = place.lacks?.("disks") ?? links;
    let stage: Stage<KvApi>;
    let processes: Processes;
    let hosts: TestHosts | undefined;

    beforeAll(async () => {
      if (place.name === "ssh") hosts = await testHosts({ ownPids: false });
      const ssh = hosts && { hosts: [...HOSTS], command: join(hosts.bin, "ssh") };
      const plan = parsePlan({ ...base, place: place.name, system, ssh });
      expect([...place.abilities(plan)]).toContain("processes");
      const needs = new Set<Ability>(disks === undefined ? ["clocks", "disks", "power"] : ["clocks"]);
      stage = await place.boot(plan, { messages: false, remains: logs }, needs);
      processes = stage.cluster.can.processes as Processes;
    }, 180_000);
    afterAll(async () => {
      await stage?.close(false);
      await hosts?.close();
    });

    const put = async (node: string, key: string, value: string) => {
      const api = stage.cluster.api(node);
      try {
        return await api.request({ kind: "put", key, value });
      } finally {
        api.close();
      }
    };
    const read = async (node: string, key: string) => {
      const api = stage.cluster.api(node);
      try {
        return (await api.request({ kind: "range", key, serializable: true })).kvs[0]?.value;
      } finally {
        api.close();
      }
    };
    const timer = (delay: number) => new Promise<void>((resolve) => stage.runtime.timer(delay, resolve));
    /** The tests share a cluster: one that fails shall not leave it broken for all after it. */
    const inject: Links["inject"] = async (pairs, fault) => {
      const faulty = await linksOf(stage.cluster).inject(pairs, fault);
      onTestFinished(async () => {
        await faulty.heal();
      });
      return faulty;
    };
    /** A cluster may refuse as long as it does not feel well, as after a restart of one of its members. */
    const agreed = async <T>(change: () => Promise<T>): Promise<T> => {
      for (;;) {
        try {
          return await change();
        } catch {
          await timer(SECOND);
        }
      }
    };

    it("serves through every member, and one of them leads", async () => {
      for (const node of stage.cluster.nodes) await put(node, node, "served");
      expect(await stage.cluster.leaders()).toHaveLength(1);
    });

    it("keeps its data when all its members are killed", async () => {
      await put("n1", "kept", "through SIGKILL");
      for (const node of stage.cluster.nodes) {
        expect(await processes.kill(node)).toMatchObject({ signal: "SIGKILL" });
        expect(processes.state(node)).toBe("dead");
      }
      await expect(put("n1", "kept", "by nobody")).rejects.toMatchObject({ definite: true });
      for (const node of stage.cluster.nodes) await processes.start(node);
      await stage.cluster.ready(stage.cluster.nodes);
      expect(await read("n1", "kept")).toBe("through SIGKILL");
      expect(stage.observed().nodeEnds).toEqual([]);
    });

    it("does nothing while it is frozen, and goes on when it is thawed", async () => {
      expect(await processes.pause("n2")).toMatchObject({ stopped: true });
      expect(processes.state("n2")).toBe("paused");
      const ready = stage.cluster.ready(["n2"]).then(() => "ready");
      expect(await Promise.race([ready, timer(SECOND).then(() => "frozen")])).toBe("frozen");
      await processes.resume("n2");
      expect(await ready).toBe("ready");
    });

    it("ends when it is asked to", async () => {
      expect(await processes.stop("n3")).toMatchObject({ signal: "SIGTERM" });
      await processes.start("n3");
      await stage.cluster.ready(["n3"]);
    });

    it("has its history compacted, and its members' stores written anew", async () => {
      const { admin, maintenance } = stage.cluster.can;
      expect(await admin?.compact(0)).toMatchObject({ revision: expect.any(Number) });
      if (maintenance !== undefined)
        expect(await maintenance.defragment("n2")).toMatchObject({ after: expect.any(Number) });
    });

    it("takes a member out and a new one in", async () => {
      const members = stage.cluster.can.members;
      if (members === undefined) throw new Error("membership is an ability of this system");
      await put("n1", "before", "n3 was new");
      await agreed(() => members.remove("n3"));
      // etcd 3.4 panics if it is asked for its status now, which is not counted as a failure.
      while (processes.state("n3") !== "dead") await stage.cluster.leaders();
      expect((await members.list()).voters).not.toContain("n3");
      await agreed(() => members.add("n3", true));
      await stage.cluster.ready(["n3"]);
      expect((await members.list()).voters).toContain("n3");
      expect(await read("n3", "before")).toBe("n3 was new");
    });

    it("ends, and begins a new cluster with what it has acknowledged", async () => {
      await put("n2", "saved", "before the end");
      const { backups } = stage.cluster.can;
      expect(await agreed(async () => backups?.restore())).toMatchObject({ bytes: expect.any(Number) });
      await stage.cluster.ready(stage.cluster.nodes);
      for (const node of stage.cluster.nodes) expect(await read(node, "saved")).toBe("before the end");
    });

    it.skipIf(links !== undefined)("is alone while its links are cut, and not after", async () => {
      const [leader = "n1"] = await stage.cluster.leaders();
      const others = stage.cluster.nodes.filter((node) => node !== leader);
      const pairs = others.flatMap((other) => [[leader, other] as const, [other, leader] as const]);
      const cut = await inject(pairs, { cut: true });
      await stage.cluster.ready(others);
      await expect(put(leader, "alone", "written by a minority")).rejects.toMatchObject({ definite: false });
      await put(others[0] as string, "alone", "written by a majority");
      expect(await stage.cluster.can.logs?.lag(leader)).toMatchObject({
        entries: expect.any(Number),
        dropped: 0,
      });
      expect((await cut.heal()).dropped).toBeGreaterThan(0);
      await stage.cluster.ready(stage.cluster.nodes);
      while ((await read(leader, "alone")) !== "written by a majority") await timer(100 * MILLISECOND);
    });

    it.skipIf(packets !== undefined)("agrees late while its links are slow, and not after", async () => {
      const [leader = "n1"] = await stage.cluster.leaders();
      const pairs = stage.cluster.nodes
        .filter((node) => node !== leader)
        .map((node) => [leader, node] as const);
      const wait = 150 * MILLISECOND;
      const slow = await inject(pairs, { delay: wait, duplicate: 1, reorder: 1 });
      const begun = stage.runtime.clock.monotonic();
      await put(leader, "slow", "agreed on late");
      expect(stage.runtime.clock.monotonic() - begun).toBeGreaterThanOrEqual(wait);
      const { delayed, duplicated, reordered } = await slow.heal();
      expect(delayed).toBeGreaterThan(0);
      expect([duplicated, reordered]).toEqual([delayed, delayed]);
      await put(leader, "slow", "agreed on");
    });

    it.skipIf(packets !== undefined)("has applied a write whose reply is lost", async () => {
      const api = stage.cluster.api("n1");
      onTestFinished(() => api.close());
      await api.request({ kind: "put", key: "unanswered", value: "no" });
      const lost = await inject([["n1", CLIENTS]], { aim: { at: "reply" } });
      await expect(api.request({ kind: "put", key: "unanswered", value: "yes" })).rejects.toThrow();
      expect((await lost.heal()).resets).toBeGreaterThan(0);
      while ((await read("n1", "unanswered")) !== "yes") await timer(100 * MILLISECOND);
    });

    it.skipIf(packets !== undefined)(
      "passes on over slow links what is too large for one packet",
      async () => {
        const { nodes } = stage.cluster;
        const pairs = nodes.flatMap((from) => nodes.map((to) => [from, to] as const));
        const slow = await inject(pairs, { delay: 5 * MILLISECOND });
        await put("n1", "large", "agreed on".padEnd(100_001));
        expect((await slow.heal()).delayed).toBeGreaterThan(0);
      },
    );

    it.skipIf(packets !== undefined)("understands nothing while all it hears is garbled", async () => {
      const [leader = "n1"] = await stage.cluster.leaders();
      const deaf = stage.cluster.nodes.find((node) => node !== leader) as string;
      const garbled = await inject([[leader, deaf]], { corrupt: 1 });
      await put(leader, "garbled", "agreed on by others");
      expect(await read(deaf, "garbled")).toBeUndefined();
      expect((await garbled.heal()).corrupted).toBeGreaterThan(0);
      while ((await read(deaf, "garbled")) !== "agreed on by others") await timer(100 * MILLISECOND);
    });

    it.skipIf(clocks !== undefined)("has a clock of its own, in all its lives", async () => {
      const moving = stage.cluster.can.clocks as Clocks;
      const { pid } = (await processes.start("n1")) as { readonly pid: number };
      const words = fs.readFileSync(`/proc/${pid}/cmdline`, "latin1");
      const url = /http:\/\/[\d.]+:2379/.exec(words)?.[0];
      const ahead = async () => {
        const answer = await fetch(`${url}/version`);
        return Date.parse(answer.headers.get("date") as string) - Date.now();
      };
      // A server may say for a second what time it was.
      const moved = async (by: number) => {
        while (Math.abs((await ahead()) - by) > 60_000) await timer(50 * MILLISECOND);
      };
      await moving.jump("n1", 3_600 * SECOND);
      await moved(3_600_000);
      await processes.kill("n1");
      await processes.start("n1");
      await stage.cluster.ready(["n1"]);
      await moved(3_600_000);
      expect((await moving.offset("n1")) / SECOND).toBeCloseTo(3_600, 2);
      await moving.reset("n1");
      await moved(0);
    });

    it.skipIf(disks !== undefined)(
      "loses no acknowledged write when all machines lose their power",
      async () => {
        const power = stage.cluster.can.power as Power;
        const acknowledged: string[] = [];
        let over = false;
        const writers = stage.cluster.nodes.map(async (node) => {
          for (let i = 0; !over; i++)
            await put(node, `${node}-${i}`, "written").then(
              () => acknowledged.push(`${node}-${i}`),
              () => timer(250 * MILLISECOND),
            );
        });
        while (acknowledged.length < 30) await timer(10 * MILLISECOND);
        const losses = await Promise.all(stage.cluster.nodes.map((node) => power.off(node)));
        for (const loss of losses) expect(loss).toMatchObject({ lostPages: expect.any(Number) });
        for (const node of stage.cluster.nodes) await processes.start(node);
        await stage.cluster.ready(stage.cluster.nodes);
        over = true;
        await Promise.all(writers);
        for (const key of acknowledged) expect([key, await read("n1", key)]).toEqual([key, "written"]);
      },
    );

    it
      .skipIf(disks !== undefined)
      .each<DiskFault>([
        { kind: "slow", latency: 50 * MILLISECOND },
        { kind: "error", probability: 1 },
        { kind: "full" },
        { kind: "sync-error" },
      ])("feels what is wrong with its disk: $kind", async (fault) => {
      const storage = stage.cluster.can.disks as Disks;
      await storage.inject("n3", fault);
      // Large enough to need new room each. Some faults are felt by the first, which is lost if n3 leads and ends.
      for (let i = 0; i < 20 && processes.state("n3") !== "dead"; i++)
        await put("n1", "faulty", `${i}`.padEnd(10_000)).catch(() => undefined);
      const effects = await storage.heal("n3");
      expect(Object.values(effects).reduce((sum, count) => sum + count, 0)).toBeGreaterThan(0);
      // It may be about to end.
      await processes.kill("n3");
      await processes.start("n3");
      await stage.cluster.ready(["n3"]);
    });

    it("starts a core that has to recover, which faults leave in peace until it has", async () => {
      for (const node of stage.cluster.nodes) await processes.kill(node);
      const { recovery } = stage.cluster.can;
      const { core } = (await recovery?.healCore()) ?? { core: [] };
      expect(core).toHaveLength(2);
      await stage.cluster.ready(core);
      expect(await processes.kill(core[0] as string)).toMatch(/skipped/);
      await recovery?.releaseCore();
      for (const node of stage.cluster.nodes) await processes.start(node);
      await stage.cluster.ready(stage.cluster.nodes);
    });

    it.skipIf(disks !== undefined)("refuses to start from a log that has rotted", async () => {
      const storage = stage.cluster.can.disks as Disks;
      await processes.kill("n3");
      expect(await storage.inject("n3", { kind: "bit-flip", file: "wal", bits: 500 })).toBe(500);
      await processes.start("n3");
      while (processes.state("n3") !== "dead") await timer(50 * MILLISECOND);
      expect(stage.observed().nodeEnds.at(-1)).toMatchObject({ node: "n3", kind: "exit" });
    });

    it("tells a member that ended by itself from one that was made to", async () => {
      const { pid } = (await processes.start("n2")) as { readonly pid: number };
      process.kill(pid, "SIGKILL");
      while (processes.state("n2") !== "dead") await timer(10 * MILLISECOND);
      // A member that was removed may have ended itself, which is no crash.
      const crashes = stage.observed().nodeEnds.filter(({ kind }) => kind === "crash");
      expect(crashes).toMatchObject([{ node: "n2" }]);
    });

    it("has kept what its members logged, of all their lives", () => {
      for (const node of stage.cluster.nodes)
        expect(fs.readFileSync(join(logs, `${node}.log`), "utf8").split("\n").length).toBeGreaterThan(10);
      const [verdict] = stage.observed().verdicts;
      expect(verdict?.anomalies).toEqual([]);
      expect(verdict).toMatchObject({ checker: "logs", validity: "valid" });
    });
  },
);

/** Other people's programs as nodes. */
import fs from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import pg from "pg";
import { expect, it, onTestFinished } from "vitest";
import type { Processes } from "../../core/cluster.ts";
import { completePlan } from "../../core/system.ts";
import postgres from "../../examples/postgres/postgres.ts";
import { cpuClock } from "../cpu-time.ts";
import type { RealSystem } from "../services/program.ts";
import { processBackend } from "./backend.ts";

function boot(system: RealSystem) {
  const plan = completePlan({ place: "processes", nodes: 1 }, system);
  return processBackend.place(system, ({ address }) => address).boot(plan, { messages: false });
}

it.each([
  [{ command: ["no-such-server"] }, /runs no-such-server, which is not on the PATH/],
  [{ command: ["sh", "-c", "echo bad config; exit 3"] }, /ended at boot \(exit code 3\).*bad config/s],
  [{ init: [["false"]], command: ["sleep", 60] }, /ended at boot \(init false: exit code 1\)/],
])("says why %j does not boot", async (program, message) => {
  await expect(boot({ name: "broken", ports: [7000], program: () => program })).rejects.toThrow(message);
});

it.each([true, false])(
  "warns only if a node works in the project itself: createDirectory %s",
  async (createDirectory) => {
    const serve = "http.createServer((_, response) => response.end()).listen(7002, process.argv[1])";
    const program = ({ listen }) => ({ command: [process.execPath, "-e", serve, listen], createDirectory });
    const stage = await boot({ name: "bare", ports: [7002], program });
    onTestFinished(() => stage.close(false));
    expect(stage.remarks().some((text) => text.includes("work in the project itself"))).toBe(
      !createDirectory,
    );
  },
);

it.each([
  ["process.exit(1)", [], false],
  ["process.exit(255)", [], true],
  ["process.kill(process.pid, 'SIGKILL')", [], true],
  ["{ throw new Error('closed twice'); }", ["crash"], false],
  ["process.kill(process.pid, 'SIGABRT')", ["crash"], false],
])("checks how a node ends that responds to a stop with %s", async (handler, ends, isNamed) => {
  const serve = `console.error("assertion failed, long before the stop"); process.on("SIGTERM", () => ${handler});
    http.createServer((_, response) => response.end()).listen(7003, process.argv[1])`;
  const program = ({ listen }) => ({ command: [process.execPath, "-e", serve, listen] });
  const stage = await boot({ name: "stopped", ports: [7003], program });
  onTestFinished(() => stage.close(false));
  await (stage.cluster.can.processes as Processes).stop("n1");
  expect(stage.observed().nodeEnds.map(({ kind }) => kind)).toEqual(ends);
  expect(stage.remarks().some((text) => /255|SIGKILL/.test(text))).toBe(isNamed);
});

it.each([
  ["SIGKILL", true],
  ["SIGSEGV", false],
])("a crash by %s is said to be possibly somebody else's doing: %s", async (signal, isNamed) => {
  const serve =
    "console.log('ready'); http.createServer((_, response) => response.end(String(process.pid))).listen(7004, process.argv[1])";
  const program = ({ listen }) => ({ command: [process.execPath, "-e", serve, listen] });
  const stage = await boot({ name: "signalled", ports: [7004], program });
  onTestFinished(() => stage.close(false));
  process.kill(Number(await (await fetch(`http://${stage.cluster.api("n1")}:7004`)).text()), signal);
  await expect.poll(() => stage.observed().nodeEnds.map(({ kind }) => kind)).toEqual(["crash"]);
  expect(stage.remarks().some((text) => text.includes("no fault had sent"))).toBe(isNamed);
  expect(stage.observed().nodeEnds[0]?.reason.includes("ready")).toBe(!isNamed);
});

it("runs prepare once and init for each cluster, and counts the nodes' CPU time", async () => {
  const uuid = "cat /proc/sys/kernel/random/uuid";
  const serve = `while (process.cpuUsage().user < 1e6);
    const read = (file) => fs.readFileSync(file, "utf8") + fs.statSync(file).mode;
    http.createServer((_, response) => response.end(JSON.stringify(["data/a", "b"].map(read)))).listen(7001, process.argv[1])`;
  const program = ({ listen }) => ({
    prepare: [["sh", "-c", `mkdir data && ${uuid} >data/a && chmod 750 data/a`]],
    init: [["sh", "-c", `${uuid} >b`]],
    command: [process.execPath, "-e", serve, listen],
  });
  const files = async () => {
    const stage = await boot({ name: "prepared", ports: [7001], program });
    const response = fetch(`http://${stage.cluster.api("n1")}:7001`).then((each) => each.json());
    return response.finally(() => stage.close(false));
  };
  const [spent, own] = [cpuClock(), process.cpuUsage()];
  const [first, second] = [await files(), await files()];
  expect(second[0]).toBe(first[0]);
  expect(second[1]).not.toBe(first[1]);
  const { user, system } = process.cpuUsage(own);
  expect(spent() - (user + system) / 1e6).toBeGreaterThan(1.9);
});

it("PostgreSQL commits nothing while paused, restarts after a kill, and leaves no shared memory", async () => {
  const shared = () => [fs.readFileSync("/proc/sysvipc/shm", "utf8"), fs.readdirSync("/dev/shm")];
  const before = shared();
  const stage = await boot(postgres as RealSystem);
  onTestFinished(() => stage.close(false));
  const processes = stage.cluster.can.processes as Processes;
  const connect = async () => {
    for (;;) {
      const sql = new pg.Client({ host: stage.cluster.api("n1"), port: 5433, user: "postgres" });
      sql.on("error", () => {});
      if (
        await sql.connect().then(
          () => true,
          () => delay(50, false),
        )
      )
        return sql;
      expect(stage.observed().nodeEnds).toEqual([]);
    }
  };
  const sql = await connect();
  await sql.query("create table t (v int)");
  expect(await processes.pause("n1")).toMatchObject({ stopped: true });
  const committed = sql.query("insert into t values (1)").then(() => "committed");
  expect(await Promise.race([committed, delay(500, "frozen")])).toBe("frozen");
  await processes.resume("n1");
  await committed;
  await processes.kill("n1");
  await processes.start("n1");
  expect((await (await connect()).query("select v from t")).rows).toEqual([{ v: 1 }]);
  await stage.close(false);
  expect(shared()).toEqual(before);
});

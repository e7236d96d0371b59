/** An operator's requests to real nodes: those of a run on each backend, and a cluster that the test has started by hand. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { delimiter } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../cluster/docker/daemon/engine.ts";
import { localImage } from "../../cluster/docker/images/local.ts";
import { HOSTS, testHosts } from "../../cluster/ssh/testing/hosts.ts";
import { background } from "../../src/cli/testing/background-command.ts";
import { until } from "../../systems/raftkv/server/testing/processes.ts";
import { type Project, projectsOf } from "./testing/cases.ts";
import { plant } from "./testing/styled.ts";

const open = projectsOf("styled");
const RUN = "run --system operated --seed 1 --set availability.minority=false";
const ALL_SENT = { code: 0, prints: ["transfer x1", "membership x1", "snapshot x1"] };

it("reach processes", async () => {
  await open().check({ args: `${RUN} --plan requests.yaml --place processes`, ...ALL_SENT });
});

it("reach containers", async () => {
  const [project, image] = [open(), localImage()];
  await image.make(await connect());
  plant(project.path(), [
    ["Dockerfile", "node:26-slim", image.name],
    ["faultline.config.mjs", "operated: { ...programs,", "operated: { ...common, compose, ready,"],
  ]);
  await project.check({ args: `${RUN} --plan requests.yaml --place docker`, ...ALL_SENT });
});

it("reach hosts over ssh", async () => {
  const hosts = await testHosts({ ownPids: false });
  onTestFinished(() => hosts.close());
  const { status, output } = await background(
    `${RUN} --plan requests.yaml --hosts ${HOSTS}`.split(" "),
    open().path(),
    { PATH: hosts.bin + delimiter + process.env.PATH },
  ).ended;
  expect(status, output).toBe(0);
  for (const text of ALL_SENT.prints) expect(output).toContain(text);
});

describe("on an attached cluster", () => {
  const hosts = [1, 2, 3].map((id) => `127.82.${process.pid % 256}.${id}`);
  const ATTACHED = `${RUN} --yes --endpoints ${hosts.map((host) => `${host}:4100`)}`;
  let project: Project;
  let nodes: ChildProcess[] = [];

  /** The members, as the leader has them. */
  async function members(): Promise<string | undefined> {
    const ask = async (host: string) => (await fetch(`http://${host}:4100/status`)).json();
    const all = await Promise.all(hosts.map(ask)).catch(() => []);
    return all
      .find(({ role }) => role === "leader")
      ?.members.toSorted()
      .join();
  }

  beforeAll(async () => {
    project = open();
    plant(project.path(), [
      ["src/network.mjs", "listen(port)", "listen(port, process.env.HOST)"],
      ["src/server.mjs", "role: raft.role,", "role: raft.role, members: raft.config.members,"],
    ]);
    const style = { FOLLOWERS: "refuse", MESSAGES: "rpc", ELECTION_MS: "1000", SNAPSHOT_EVERY: "500" };
    nodes = hosts.map((host, i) => {
      mkdirSync(project.path(`n${i + 1}`));
      const env = { ...style, ID: String(i + 1), HOST: host, HOSTS: hosts.join() };
      return spawn(process.execPath, ["../src/server.mjs"], { cwd: project.path(`n${i + 1}`), env });
    });
    await until("it has a leader", async () => (await members()) !== undefined);
  });
  afterAll(() => Promise.all(nodes.map((node) => node.kill() && once(node, "exit"))));

  async function endAmidRemoval(signal: NodeJS.Signals) {
    project.write("long.json", {
      script: [{ f: "write" }, { fault: "membership", target: "n3", value: "remove" }, { wait: 600 }],
    });
    const { kill, ended } = background(`${ATTACHED} --plan long.json`.split(" "), project.path());
    await until("n3 is removed", async () => (await members()) === "1,2").finally(() => kill(signal));
    return ended;
  }

  it("take effect, and leave the members as they were", async () => {
    await project.check({ args: `${ATTACHED} --plan requests.yaml`, ...ALL_SENT });
    expect([JSON.parse(project.read("n2/snapshot")).members, await members()]).toEqual([[1, 2], "1,2,3"]);
  });

  it("add the member again after Ctrl-C", async () => {
    const { status, output } = await endAmidRemoval("SIGINT");
    expect([status, await members()]).toEqual([130, "1,2,3"]);
    expect(output).not.toContain("may still be removed");
  });

  it("name the member if the tester is killed", async () => {
    expect((await endAmidRemoval("SIGKILL")).output).toContain("n3 may still be removed");
  });
});

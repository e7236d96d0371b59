/** The page about Kubernetes, as printed, on a real cluster. Only the registry of the agent's image is replaced. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MAIN } from "../../src/cli/testing/main.ts";
import { blocks, read, root } from "../docs/testing/pages.ts";
import { bootKubernetes, type Kubernetes, lacksKubernetes } from "./testing/cluster.ts";
import { manifest } from "./testing/manifests.ts";

const page = read("docs/guides/kubernetes.md");
const files = blocks(page, /^yaml kubernetes$/).map(({ body }) => body);
const [first, setUp, second] = blocks(page, /^sh kubernetes$/).map(({ body }) => body.trim().split("\n"));

describe.skipIf(lacksKubernetes())("docs/guides/kubernetes.md", { timeout: 400_000 }, () => {
  let cluster: Kubernetes;
  let cwd: string;
  beforeAll(async () => {
    cwd = mkdtempSync(join(tmpdir(), "faultline-docs-"));
    mkdirSync(join(cwd, "node_modules"));
    symlinkSync(root, join(cwd, "node_modules/faultline"));
    cluster = await bootKubernetes();
    await cluster.apply(manifest("etcd"));
    await cluster.ready("etcd");
  }, 400_000);
  afterAll(async () => {
    await cluster?.close();
    rmSync(cwd, { recursive: true });
  });

  function start(line) {
    const words = line.split(" ");
    const isOwn = line.startsWith("npx faultline ");
    return cluster.run(isOwn ? [process.execPath, ...MAIN, ...words.slice(2)] : words, { cwd });
  }

  async function printedBy(line) {
    const { status, stdout, stderr } = await start(line);
    expect(status, `${line}\n${stdout}${stderr}`).toBe(0);
    return stdout + stderr;
  }

  const faultsOfLatest = async () => JSON.parse(await printedBy("cat store/latest/plan.json")).faults;

  it("stops pods without the agent", async () => {
    writeFileSync(join(cwd, "etcd.yaml"), files[0]);
    expect(await printedBy(first[0])).toMatch(/no +kill, pause, partition, clock: /);
    expect(await printedBy(first[1])).toMatch(/^VALID/m);
    expect(await faultsOfLatest()).toEqual(["stop"]);
  });

  it("injects all faults with the agent", async () => {
    const [build, push, ...grants] = setUp;
    const [, image, folder] = /^docker build --platform linux\/amd64 --tag (\S+) (\S+)$/.exec(build);
    expect(push).toBe(`docker push ${image}`);
    await printedBy(`cat ${folder}/Dockerfile`);
    const socket = "/run/nodes/node-1/run/containerd/containerd.sock";
    await printedBy(`ctr -a ${socket} -n k8s.io images tag localhost/faultline-agent:1 ${image}`);
    for (const line of grants) await printedBy(line);

    writeFileSync(join(cwd, "etcd.yaml"), files[1]);
    await cluster.ready("etcd");
    expect(await printedBy(second[0])).not.toMatch(/^ +(no|\?) /m);
    expect(await printedBy(second[1])).toMatch(/^VALID/m);
    expect((await faultsOfLatest()).sort()).toEqual(["clock", "kill", "partition", "pause", "stop"]);
    expect(await cluster.kubectl("get", "jobs,pods", "--namespace=faultline", "--output=name")).toBe("");
  });
});

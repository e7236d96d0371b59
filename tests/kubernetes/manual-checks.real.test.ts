/** What the page about Kubernetes says of `doctor` and `preflight`, and the errors for a wrong setting, on a real cluster. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MAIN, withoutProgress } from "../../src/cli/testing/main.ts";
import { bootKubernetes, type Kubernetes, lacksKubernetes } from "./testing/cluster.ts";
import { manifest } from "./testing/manifests.ts";

const agent = { image: "localhost/faultline-agent:1" };

describe.skipIf(lacksKubernetes())("in Kubernetes", { timeout: 300_000 }, () => {
  let cluster: Kubernetes;
  let cwd: string;
  beforeAll(async () => {
    cwd = mkdtempSync(join(tmpdir(), "faultline-doctor-"));
    cluster = await bootKubernetes();
    await cluster.apply(manifest("etcd"));
    await cluster.apply(manifest("etcd", { name: "empty", replicas: 0 }));
    await cluster.kubectl("create", "serviceaccount", "ann");
    const token = await cluster.kubectl("create", "token", "ann");
    const server = await cluster.kubectl("config", "view", "--output=jsonpath={.clusters[0].name}");
    await cluster.kubectl("config", "set-credentials", "ann", `--token=${token.trim()}`);
    await cluster.kubectl("config", "set-context", "ann", "--user=ann", `--cluster=${server}`);
    await cluster.ready("etcd");
  }, 300_000);
  afterAll(async () => {
    await cluster?.close();
    rmSync(cwd, { recursive: true });
  });

  async function faultline(line, setting = {}) {
    const kubernetes = { statefulSet: "etcd", port: 2379, ...setting };
    writeFileSync(join(cwd, "a.yaml"), JSON.stringify({ kubernetes }));
    const words = [process.execPath, ...MAIN, ...line.split(" "), "--attach", "a.yaml"];
    const { status, stdout, stderr } = await cluster.run(words, { cwd });
    return { status, stdout, stderr: withoutProgress(stderr) };
  }
  const RUN = "run --system etcd --yes --duration 1s";
  const leftovers = () => cluster.kubectl("get", "jobs,pods", "--namespace=faultline", "--output=name");

  /** Runs the commands that `doctor` has printed, as the administrator. */
  async function follow({ stdout }) {
    const commands = new Set(stdout.match(/(?<=^ +)kubectl .*/gm));
    for (const command of commands)
      await cluster.output(["sh", "-c", command.replace("--context ann", "")], { cwd });
  }

  it("doctor's commands give a user without permissions all that a run needs", async () => {
    const setting = { context: "ann", agent };
    const refused = await faultline(RUN, setting);
    expect(refused.status).toBe(254);
    expect(refused.stderr).toContain("npx faultline doctor --system etcd --attach a.yaml");
    for (const missing of ["get statefulsets.apps", "create pods/exec"]) {
      const found = await faultline("doctor", setting);
      expect(found).toMatchObject({ status: 254, stdout: expect.stringContaining(missing) });
      await follow(found);
    }
    expect((await faultline("doctor --json d.json", setting)).status).toBe(0);
    const [examined] = JSON.parse(readFileSync(join(cwd, "d.json"), "utf8")).kubernetes;
    expect(examined).toMatchObject({
      context: "ann",
      namespace: "default",
      pods: ["etcd-0", "etcd-1", "etcd-2"],
    });
    expect(Object.values(examined.features).filter((point) => !("has" in point))).toEqual([]);
    expect(examined.faults).toContain("kill");
    expect(await leftovers()).toBe("");
    const run = await faultline(
      "run --system etcd --yes --duration 8s --faults pause --fault-interval 2s",
      setting,
    );
    expect(run).toMatchObject({ status: 0 });
  });

  it("doctor names a pod security level, and still tries the image", async () => {
    const level = "pod-security.kubernetes.io/enforce=restricted";
    await cluster.kubectl("label", "namespace", "faultline", level, "--overwrite");
    const found = await faultline("doctor", { agent: { image: "localhost/raftkv:1" } });
    expect(found.status).toBe(254);
    expect(found.stdout).toMatch(/pod security level restricted[\s\S]*no nft and no nsenter/);
    await follow(found);
  });

  it.each([
    ["localhost/etcd:1", /no node/],
    ["localhost/none:1", /cannot be pulled/],
  ])("doctor names what is wrong with the image %s", async (image, words) => {
    const { status, stdout } = await faultline("doctor", { agent: { image } });
    expect([status, stdout]).toEqual([254, expect.stringMatching(words)]);
    expect(stdout).not.toContain("pod security");
    expect(await leftovers()).toBe("");
  });

  it.each([
    [{ context: "other" }, /context other.*get-contexts/],
    [{ namespace: "other" }, /namespace other.*get statefulsets/],
    [{ statefulSet: "other" }, /StatefulSet other.*get statefulsets/],
    [{ statefulSet: "empty" }, /no replicas/],
    [{ container: "other" }, /no container other/],
    [{ port: 2397 }, /port 2397.*kubernetes\.port/],
  ])("a run with %j gets one error", async (setting, words) => {
    const { status, stderr } = await faultline(`${RUN} --faults none`, setting);
    expect([status, stderr.trim().split("\n")]).toEqual([254, [expect.stringMatching(words)]]);
  });

  it.each(["doctor", "preflight"])("%s names a wrong port", async (command) => {
    const { status, stdout, stderr } = await faultline(command, { port: 2397 });
    expect([status, stdout + stderr]).toEqual([254, expect.stringContaining("kubernetes.port")]);
  });

  it("preflight names the pods and their machine", async () => {
    const { status, stdout } = await faultline(
      "preflight --checks topology,health,tls,latency --json p.json",
    );
    // The members of the manifest have no TLS.
    expect(status).toBe(1);
    expect(stdout).toContain("3 voters on 1 machine");
    expect(stdout).toMatch(/reads, including the time of kubectl port-forward/);
    const json = readFileSync(join(cwd, "p.json"), "utf8");
    expect(JSON.parse(json).cluster.members[0].endpoint).toMatch(/^http:\/\/etcd-0\./);
    expect(JSON.parse(json).checks.find(({ name }) => name === "health").status).toBe("pass");
    expect(stdout + json).not.toMatch(/127\.\d+\.\d+\.\d+/);
  });
});

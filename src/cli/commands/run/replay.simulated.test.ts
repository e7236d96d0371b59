import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { embedded, extracted, textOf } from "../../../../reports/html/html.ts";
import { RUN_RECORD } from "../../../../reports/pages/run.ts";
import { copyOf } from "../../../../tests/stored/testing/copy.ts";
import { faultline } from "../../../../tests/testing/command-line.ts";
import type { RunRecord } from "../../../store/report-file.ts";

it("replay says when a run came from another build", async () => {
  const home = copyOf("0.1.0");
  const replay = async (...run: string[]) => (await faultline(["replay", ...run], home)).stdout;
  expect(await replay("store/register/2025-01-31-040000-seed7")).toContain("another build");
  await faultline(["run", "-c", "plan.yaml"], home);
  expect(await replay()).not.toContain("another build");
  const build = join(home, "store/latest/build.json");
  writeFileSync(build, readFileSync(build, "utf8").replace(process.versions.node, "18.0.0"));
  expect(await replay()).toMatch(/^IDENTICAL.*made with Node 18\.0\.0 \S+; this is Node/s);
  writeFileSync(build, '{ "version": "0.0.9", "hash": "abc" }');
  expect(await replay()).toMatch(/^IDENTICAL.*another build, 0\.0\.9 \(abc\)/s);
});

it("heads a failure as repro and its report do, whose failing form is the latest run", async () => {
  const home = scratch();
  const { stdout } = await faultline(["repro", "split-brain"], home);
  const page = readFileSync(join(home, "store/latest/report.html"), "utf8");
  const headline = textOf(/<h1>.*?<\/h1>/s.exec(page)[0]);
  expect(stdout).toContain(`  Seen    ${headline}\n`);
  expect(await faultline(["check", "store/latest"], home)).toMatchObject({ status: 1 });
  writeFileSync(join(home, "sent.html"), page);
  for (const run of ["store/latest", "sent.html"])
    expect((await faultline(["replay", run], home)).stdout).toContain(`\nINVALID  ${headline}\n`);
});

it("replays a run of another system in a project whose own program is not built yet", async () => {
  const home = scratch();
  writeFileSync(
    join(home, "faultline.config.ts"),
    `import { defineSystem } from "faultline";
const clients = { counter: () => ({ add: async () => {}, read: async () => 0 }) };
const program = () => ({ command: ["./server"] });
export default { systems: [defineSystem({ name: "own", ports: [80], program, clients })] };`,
  );
  const call = (line: string) => faultline(line.split(" "), home);
  expect(await call("run")).toMatchObject({ status: 254, stderr: expect.stringContaining("./server") });
  expect(await call("run --system etcd --place simulated -n 1 -d 1 -f none -s 1")).toMatchObject({
    status: 0,
  });
  expect(await call("replay")).toMatchObject({ status: 0, stdout: expect.stringMatching(/^IDENTICAL/) });
});

it("replays a report in an empty folder, and says why it cannot", async () => {
  const [sender, receiver] = [copyOf("0.1.0"), scratch()];
  const script = [
    { at: 2, thread: 0, f: "write", key: "r0", value: 1 },
    { at: 3, thread: 1, f: "read", key: "r0", value: null },
  ];
  writeFileSync(join(sender, "script.json"), JSON.stringify({ nodes: 3, seed: 1, faults: [], script }));
  const ran = await faultline(
    ["run", "-c", join(sender, "script.json"), "--store", join(sender, "runs")],
    sender,
  );
  const page = readFileSync(join(sender, "runs/latest/report.html"), "utf8");
  const record = extracted(page, RUN_RECORD, 1e6);
  expect(page + JSON.stringify(record)).not.toContain(basename(sender));
  expect(page).toMatch(/npx faultline repro runs\/register\/[\w-]+\/report\.html/);

  const receive = (text: string, ...command: string[]) => {
    writeFileSync(join(receiver, "report.html"), text);
    return faultline([...command, "report.html"], receiver);
  };
  expect(await receive(page, "replay")).toMatchObject({
    status: ran.status,
    stdout: expect.stringMatching(/^IDENTICAL(?!.*another build)/s),
  });
  expect(readdirSync(receiver)).toEqual(["report.html"]);

  const { plan } = record as RunRecord;
  const edited = (changes: object) =>
    `<!doctype html>${embedded(RUN_RECORD, { ...(record as RunRecord), ...changes }).text}`;
  const elsewhere = edited({ plan: { ...plan, seed: 2 }, build: { version: "0.0.9", hash: "abc" } });
  expect(await receive(elsewhere, "replay")).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/^DIFFERENT.*\n {2}was: .*another build, 0\.0\.9/s),
  });
  for (const [text, error] of [
    [edited({ plan: { ...plan, place: "docker" } }), /real cluster.*run --plan report\.html/],
    [edited({ plan: { ...plan, system: "ledger" } }), /system ledger is unknown.*--system/],
    ["notes", /neither a report/],
  ] as const)
    expect(await receive(text, "replay")).toMatchObject({
      status: 254,
      stderr: expect.stringMatching(error),
    });

  await receive(page, "run", "-c");
  expect(JSON.parse(readFileSync(join(receiver, "store/latest/plan.json"), "utf8"))).toEqual(plan);
});

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), "faultline-replay-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

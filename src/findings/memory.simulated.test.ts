/** Nights of hunts on one system, through the built command line. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { faultline } from "../../tests/testing/command-line.ts";
import type { HuntOutcome } from "../campaign/hunt/conclusion.ts";
import type { TrackedFinding } from "./finding.ts";

/** A hunt or a sweep would draw runs of thousands of operations. */
const LOAD = { duration: 3, rate: 20 };
const FLAGS = `--duration ${LOAD.duration} --rate ${LOAD.rate}`;

const labelOf = ({ state, accepted }: TrackedFinding): string =>
  accepted === undefined ? state : `${state}, accepted`;

function project() {
  const home = mkdtempSync(join(tmpdir(), "faultline-memory-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  cpSync(fileURLToPath(new URL("testdata/bank.mjs", import.meta.url)), join(home, "bank.mjs"));
  const call = (...words: string[]) => faultline(words, home);
  let seed = 0;
  async function hunt(bugs: readonly string[], ...flags: string[]) {
    writeFileSync(join(home, "bugs.json"), JSON.stringify(bugs));
    const words = `hunt --system ./bank.mjs ${FLAGS} --trials 6 --jobs 1 --seed ${++seed} --shrink-budget 10 --json`;
    const { status, stdout } = await call(...words.split(" "), ...flags);
    const outcome: HuntOutcome = JSON.parse(stdout);
    const all = [...outcome.findings, ...outcome.earlier];
    const read = (name: string): string =>
      readFileSync(join(home, dirname(outcome.page ?? ""), name), "utf8");
    return { status, all, read };
  }
  return { home, call, hunt };
}

it("knows a finding as new, ongoing, accepted and gone, and hides no other of its name", async () => {
  const { home, call, hunt } = project();
  const first = await hunt(["pay"]);
  expect(first).toMatchObject({ status: 1, all: [{ state: "new", needs: "calls of balances and pay" }] });
  const { id = "", signature } = first.all[0] ?? {};
  expect(first.read("index.html")).toMatch(/1 new finding.*<svg class="picture.*money is conserved/s);

  expect(await hunt(["pay"])).toMatchObject({
    status: 1,
    all: [{ id, state: "ongoing", seen: { campaigns: 2 } }],
  });

  expect(await call("accept", id, "--reason", "<b>rare</b>")).toMatchObject({ status: 0 });
  // The file alone is enough, as in a fresh checkout.
  const accepted = await hunt(["pay"], "--store", "fresh");
  expect(accepted).toMatchObject({ status: 0, all: [{ id, state: "ongoing", accepted: "<b>rare</b>" }] });
  expect(accepted.read("index.html")).toContain("&lt;b&gt;rare");
  expect(accepted.read("junit.xml")).not.toContain("<failure");

  const second = await hunt(["pay", "refund"]);
  expect(second).toMatchObject({
    status: 1,
    all: [
      { signature, state: "new", needs: "calls of balances and refund" },
      { id, fails: false },
    ],
  });
  expect(second.read("junit.xml").match(/<failure/g)).toHaveLength(1);
  expect(second.read("summary.md")).toContain("2 findings: 1 new and 1 accepted");

  // A plan that names a module is not run, so it says nothing.
  const record = join(home, `store/findings/${second.all[0]?.id}.json`);
  const honest = readFileSync(record, "utf8");
  writeFileSync(record, honest.replaceAll('"workload":', '"modules":{"http":"./other.cjs"},"workload":'));
  const refused = await hunt([]);
  expect(refused.status).toBe(2);
  expect(refused.all.find((each) => each.id === id)).toMatchObject({ state: "gone" });
  expect(refused.all.find((each) => each.id !== id)).toMatchObject({
    state: "unconfirmed",
    why: expect.stringContaining("--allow modules.http"),
  });

  writeFileSync(record, honest);
  expect(await hunt([])).toMatchObject({ status: 0, all: [{ state: "gone" }, { state: "gone" }] });
});

it("fails for a stored plan that no trial repeats, whatever its flags are", async () => {
  const { hunt } = project();
  expect(await hunt(["pay"])).toMatchObject({ status: 1 });
  expect(await hunt(["rare pay"], "--no-corpus")).toMatchObject({
    status: 1,
    all: [{ state: "ongoing", fails: true }],
  });
});

it("makes one finding of a bug that several faults and functions lead to", async () => {
  const { call, hunt } = project();
  const { all } = await hunt(["recovery"], "--keep-going");
  expect(all).toMatchObject([{ needs: "a restart, and calls of balances" }]);
  await call("accept", all[0]?.id ?? "", "--reason", "known");
  expect(await hunt(["recovery"])).toMatchObject({ status: 0, all: [{ accepted: "known" }] });
});

it.each([`sweep --trials 4 ${FLAGS}`, "suite hunted.json"])(
  "%s knows a finding as new, ongoing and accepted, and hides no other of its name",
  async (line) => {
    const { home, call } = project();
    writeFileSync(
      join(home, "faultline.config.mjs"),
      'import bank from "./bank.mjs"; export default { systems: [bank] };',
    );
    const matrices = [{ name: "hunted", seeds: 4, hunt: true }];
    writeFileSync(join(home, "hunted.json"), JSON.stringify({ name: "hunted", base: LOAD, matrices }));
    const night = async (...bugs: string[]) => {
      writeFileSync(join(home, "bugs.json"), JSON.stringify(bugs));
      const { status, stdout, stderr } = await call(...line.split(" "), "--jobs", "1", "--json");
      const outcome = JSON.parse(stdout);
      const tracked: TrackedFinding[] = outcome.tracked;
      return { status, labels: tracked.map(labelOf).sort(), id: tracked[0]?.id ?? "", stderr };
    };
    const first = await night("pay");
    expect(first).toMatchObject({
      status: 1,
      labels: ["new"],
      stderr: expect.stringContaining(`repro ${first.id}`),
    });
    expect(await night("pay")).toMatchObject({ status: 1, labels: ["ongoing"], id: first.id });
    await call("accept", first.id, "--reason", "rare");
    expect(await night("pay")).toMatchObject({ status: 0, labels: ["ongoing, accepted"], id: first.id });
    expect(await night("pay", "refund")).toMatchObject({ status: 1, labels: ["new", "ongoing, accepted"] });
  },
);

it("refuses an unknown id and a damaged file", async () => {
  const { home, call } = project();
  const refusal = (message: RegExp) => ({ status: 254, stdout: "", stderr: expect.stringMatching(message) });
  expect(await call("accept", "F-123456", "--reason", "x")).toMatchObject(
    refusal(/has no findings; run a hunt/),
  );
  writeFileSync(join(home, "faultline.accepted.yaml"), "accepted:\n  - id: F-123456\n");
  expect(await call("hunt", "--trials", "1")).toMatchObject(refusal(/accepted.yaml: accepted.0.reason/));
});

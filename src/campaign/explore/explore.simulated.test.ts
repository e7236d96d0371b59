import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, describe, expect, it } from "vitest";
import {
  defineSystem,
  defineWorkload,
  effects,
  explore,
  hunt,
  type Intended,
  madeBy,
  runPlan,
  suite,
  UsageError,
  uniqueId,
} from "../../index.ts";

const FILE = fileURLToPath(new URL("testdata/services.mjs", import.meta.url));
const root = mkdtempSync(join(tmpdir(), "faultline-explore-"));
afterAll(() => rmSync(root, { recursive: true }));
const options = () => ({ store: mkdtempSync(join(root, "store-")), budget: 3_600 });

function systemOf(name: string, right = false, intended: Intended = {}) {
  return defineSystem({
    name,
    services: {
      ...(name === "resent-mail"
        ? { mail: effects() }
        : { store: { ports: [8080], program: () => ({ command: ["node", FILE, "store"] }) } }),
      api: {
        ports: [8080],
        program: ({ services }) => ({
          command: ["node", FILE, name],
          env: {
            RIGHT: String(right),
            ...(name === "resent-mail" ? { MAIL: services.mail.url } : { STORE: services.store.url }),
          },
        }),
      },
    },
    entry: "api",
    workloads: [
      defineWorkload({
        name: "requests",
        intended,
        operations({ read, write }) {
          const made = write({
            args: { id: uniqueId },
            run: ({ http }, query) => http.post("/write", {}, { query }),
          });
          if (name !== "double-refund")
            return { write: made, read: read({ run: ({ http }) => http.get("/read") }) };
          const args = { id: madeBy(made, ({ id }) => id) };
          return {
            write: made,
            refund: write({ args, run: ({ http }, query) => http.post("/refund", {}, { query }) }),
            read: read({ args, run: ({ http }, query) => http.get("/read", { query }) }),
          };
        },
      }),
    ],
  });
}

// One service meets every fault, and the others those that their mistakes need.
describe.each([
  ["last-seat", "race condition", ["kill"]],
  ["double-refund", "race condition", []],
  ["leaking-pool", "lasting failure", ["lost-request"]],
  ["queue-in-memory", "lost operation", ["kill"]],
  ["swallowed-last-retry", "lost operation", undefined],
])("%s", (name, anomaly, faults) => {
  it("is found, and its plan alone gives the same verdict", async () => {
    const system = systemOf(name);
    const { findings, page } = await explore({ system, faults }, options());
    for (const file of ["index.html", "junit.xml", "summary.md"])
      expect(readFileSync(join(dirname(page), file), "utf8")).toContain(findings[0].id);
    expect(findings.map(({ failure }) => failure.anomaly)).toEqual([anomaly]);
    expect(findings[0].explanation.join("\n")).toContain("services.mjs:");
    const plan = JSON.parse(readFileSync(join(findings[0].stored.directory, "plan.json"), "utf8"));
    expect((await runPlan({ ...plan, system }, options())).result.summary).toBe(findings[0].summary);
  });

  it("has a right form that is explored to the end", async () => {
    const { validity, findings, coverage, reason } = await explore(
      { system: systemOf(name, true), faults },
      options(),
    );
    expect(validity, reason ?? findings[0]?.explanation.join("\n")).toBe("valid");
    for (const event of ["race", ...(faults ?? ["kill"])]) expect(coverage.events[event]).toBeGreaterThan(0);
  });
});

it("accepts only the difference that is declared", async () => {
  const validityWith = async (intended: Intended) =>
    (await explore({ system: systemOf("resent-mail", false, intended), faults: ["lost-reply"] }, options()))
      .validity;
  expect(await validityWith({ lost: ["mail"] })).toBe("invalid");
  expect(await validityWith({ repeated: ["mail"] })).toBe("valid");
});

it("begins a hunt, and is a cell of a suite", async () => {
  const system = systemOf("resent-mail");
  const hunted = await hunt({ system, seed: 1 }, options());
  expect(hunted).toMatchObject({ validity: "invalid", explored: { operations: 1 } });
  const matrices = [{ name: "cases", explore: true }];
  const { state, tracked } = await suite(
    { name: "night", matrices },
    { ...options(), config: { systems: [system] } },
  );
  expect(state).toBe("invalid");
  expect(tracked.map(({ signature }) => signature)).toEqual([hunted.findings[0].signature]);
});

it("resumes with the cases that are left", async () => {
  const system = systemOf("leaking-pool", true);
  const recorded = { ...options(), shard: "1/1" };
  const plan = { system, faults: ["kill"] };
  const whole = await explore(plan, recorded);
  const [journal] = readdirSync(recorded.store, { recursive: true }).filter((path) =>
    path.endsWith("trials.jsonl"),
  );
  const path = join(recorded.store, journal);
  const lines = readFileSync(path, "utf8").split("\n");
  expect(lines.length).toBeGreaterThan(18);
  writeFileSync(path, `${lines.slice(0, 15).join("\n")}\n`);
  const resumed = await explore(plan, { store: recorded.store, resume: dirname(path) });
  expect(resumed.coverage).toEqual(whole.coverage);
});

it("keeps the findings in the journal of another release, and runs its other cases again", async () => {
  const system = systemOf("resent-mail");
  const recorded = { ...options(), shard: "1/1" };
  const { findings } = await explore({ system }, recorded);
  const journal = readdirSync(recorded.store, { recursive: true }).find((path) =>
    path.endsWith("trials.jsonl"),
  );
  const path = join(recorded.store, journal);
  writeFileSync(path, readFileSync(path, "utf8").replace(/,"digest":"\w+"/g, ""));
  const resumed = await explore({ system }, { store: recorded.store, resume: dirname(path) });
  expect(resumed.findings.map(({ id }) => id)).toEqual([findings[0].id]);
  expect(resumed.coverage).toMatchObject({ cases: 1, operations: 0 });
});

it("refuses a system that is neither a service nor a store on several nodes", async () => {
  await expect(explore({ system: "raftkv", nodes: 1 }, options())).rejects.toThrow(UsageError);
});

it("lets a second operation come before the poll of a quick worker", async () => {
  const { validity, findings } = await explore({ system: systemOf("quick-worker"), faults: [] }, options());
  expect(validity, findings[0]?.explanation.join("\n")).toBe("valid");
});

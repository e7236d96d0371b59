/** Logins, made ids and OpenAPI through the commands, on the guide's shop. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, expect, it } from "vitest";
import { faultline } from "../../tests/testing/command-line.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-apis-"));
cpSync(fileURLToPath(new URL("../../examples/orders", import.meta.url)), home, { recursive: true });
afterAll(() => rmSync(home, { recursive: true, force: true }));

const cli = (line: string, file = "system.ts") => faultline([...line.split(" "), "--system", file], home);

function defining(file: string, fields: string, before = ""): string {
  writeFileSync(
    join(home, file),
    `import { defineWorkload, madeBy } from "faultline";
    import shop from "./system.ts";
    ${before}
    export default { ...shop, workloads: [defineWorkload({ name: "own", ${fields} })] };`,
  );
  return file;
}

it("shrinks a race on a made id to a script that fails with other ids too", async () => {
  expect(await cli("run --bug race --seed 1")).toMatchObject({ status: 1 });
  const plan = JSON.parse(readFileSync(join(home, "store/latest/plan.json"), "utf8"));
  expect(plan.script.map(({ f }) => f)).toEqual(["order", "pay", "pay"]);
  for (const { value } of plan.script.slice(1)) value.id.$Made.value = "stale";
  writeFileSync(join(home, "shrunk.json"), JSON.stringify(plan));
  expect(await cli("run --plan shrunk.json --shrink-budget 0")).toMatchObject({ status: 1 });
});

it("keeps the ids of several users apart, under faults", async () => {
  const file = defining(
    "users.ts",
    `users: 2,
    setup: ({ http }) => Promise.all([0, 1].map((name) => http.post("/register", { name, password: "p" }))),
    login: ({ http, user }) => http.post("/login", { name: user, password: "p" }),
    openapi: { file: "openapi.json", exclude: ["staff"] },
    operations: ({ read }) => ({ get: read({
      args: { id: madeBy("POST /orders", ({ id }) => id) },
      run: ({ http }, { id }) => http.get("/orders/" + id, { results: { 404: {} } }),
      invariant: (order, { id, user }) => order.id === id && order.owner === user }) })`,
  );
  expect(await cli("sweep --trials 3 --jobs 1 --faults pause --fault-interval 1s", file)).toMatchObject({
    status: 0,
  });
});

it.each(["run --seed 1", "sweep --trials 2 --jobs 1", "hunt --seed 1 --trials 4 --jobs 1 --faults none"])(
  "%s names what never succeeded",
  async (line) => {
    const { status, stdout } = await cli(`${line} -w documented`);
    expect([status, stdout.match(/[^:;]*\(never (succeeded|ran)[^)]*/g)]).toEqual([
      0,
      [expect.stringMatching(/GET \/revenue.*403/)],
    ]);
  },
);

it("refuses a step whose value the document does not describe", async () => {
  writeFileSync(join(home, "wrong.yaml"), "script: [{ f: POST /orders, value: { item: tea } }]");
  expect(await cli("run -w documented --plan wrong.yaml")).toMatchObject({
    status: 254,
    stderr: expect.stringContaining('Write it as { f: "POST /orders"'),
  });
});

it("reads the document from a route, and shrinks a server error without a property", async () => {
  const document = readFileSync(join(home, "openapi.json"), "utf8");
  const api = readFileSync(join(home, "api.mjs"), "utf8")
    .replace('if (url === "/revenue")', `if (url === "/docs") return [200, ${document}];\n$&`)
    .replace("409", "500");
  writeFileSync(join(home, "served.mjs"), api);
  const system = readFileSync(join(home, "system.ts"), "utf8")
    .replace("./api.mjs", "./served.mjs")
    .replace('"./openapi.json"', '{ route: "/docs" }');
  writeFileSync(join(home, "served.ts"), system);
  expect(await cli("run -w documented --seed 1 --set failOn=[5xx]", "served.ts")).toMatchObject({
    status: 1,
  });
  const { script } = JSON.parse(readFileSync(join(home, "store/latest/plan.json"), "utf8"));
  expect(script.map(({ f }) => f)).toEqual([
    "POST /orders",
    "POST /orders/{id}/pay",
    "POST /orders/{id}/pay",
  ]);
});

it.each(["ts", "mjs"])("resets the variables of a .%s file for each trial", async (ending) => {
  const file = defining(
    `variables.${ending}`,
    "setup: () => note(), operations: ({ read }) => ({ get: read({ run: ({ state }) => state, invariant: (n) => n === 3 }) })",
    "let n = 0; export const kept = { list: [], set: new Set() }; const note = () => ++n + kept.list.push(1) + kept.set.add({}).size;",
  );
  expect(await cli("sweep --trials 2 --jobs 1", file)).toMatchObject({ status: 0 });
});

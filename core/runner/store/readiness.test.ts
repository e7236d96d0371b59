import { expect, it } from "vitest";
import { SECOND } from "../../runtime/runtime.ts";
import { allowingFollowers } from "./readiness.ts";

const nodes = ["n1", "n2", "n3"];
const REFUSED = "GET /a: 503";

/** Each call probes every node at that second, and resolves to "up" or the error for each. */
function store(boot = {}) {
  let [now, errors] = [0, [] as string[]];
  const runtime = { clock: { monotonic: () => now } };
  const ready = allowingFollowers(async ({ node }) => {
    if (errors[nodes.indexOf(node)]) throw new Error(errors[nodes.indexOf(node)]);
  }, boot);
  return async (second: number, ...given: string[]) => {
    [now, errors] = [second * SECOND, given];
    const states: string[] = [];
    for (const node of nodes)
      states.push(
        await ready({ node, nodes, runtime }).then(
          () => "up",
          ({ message }) => message,
        ),
      );
    return states;
  };
}

it("counts followers as up once they have refused for a while, and later at once, but no silent node", async () => {
  const probe = store();
  expect(await probe(0, "", REFUSED, REFUSED)).toEqual(["up", REFUSED, REFUSED]);
  expect(await probe(5, "", REFUSED, REFUSED)).toEqual(["up", "up", "up"]);
  expect(await probe(6, REFUSED, "", "GET /a: timed out")).toEqual(["up", "up", "GET /a: timed out"]);
});

it("says what to do about followers that hold their requests, and takes that remedy", async () => {
  const probe = store();
  expect((await probe(0, "", "timed out", "not the leader"))[1]).toMatch(/while n1 serves.*"not the leader"/);
  expect((await probe(5, "", "timed out", "not the leader"))[2]).toBe("up");
});

it("demands a read of every node if all have served at the boot", async () => {
  const probe = store();
  await probe(0, "", "", "");
  await probe(10, "", REFUSED, REFUSED);
  expect(await probe(60, "", REFUSED, REFUSED)).toEqual(["up", REFUSED, REFUSED]);
});

it.each([
  ["two nodes serve", "", REFUSED, {}],
  ["leadership has moved", REFUSED, "up", { server: "n2" }],
])("tells at the boot whether %s", async (_name, first, third, noted) => {
  const boot = {};
  const probe = store(boot);
  await probe(0, "", REFUSED, REFUSED);
  expect((await probe(9, first, "", REFUSED))[2]).toBe(third);
  expect(boot).toEqual(noted);
});

it("says that the cluster never formed if no node serves", async () => {
  const probe = store();
  await probe(0, REFUSED, REFUSED, "GET /a: 404");
  expect((await probe(99, REFUSED, REFUSED, "GET /a: 404"))[0]).toBe(
    "the cluster never formed: no node serves a read (n1, n2: GET /a: 503; n3: GET /a: 404)",
  );
});

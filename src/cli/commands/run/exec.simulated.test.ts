/** `replay --exec` on each kind of node. tests/verdicts/etcd-accounts.simulated.test.ts has etcd and a Go service. */
import { beforeAll, expect, it } from "vitest";
import { type Project, projectsOf } from "../../../../tests/verdicts/testing/cases.ts";
import { NODE } from "../../testing/command-line.ts";

const open = projectsOf("exec");
let project: Project;
const replay = (flags: string, more = {}) =>
  project.run({ args: `replay --system ./system.mjs ${flags}`, ...more });

beforeAll(async () => {
  project = open();
  await project.check({
    args: "run --system ./system.mjs --plan plan.yaml --shrink-budget 0",
    code: 1,
    anomaly: "one order is enough: wrong final state",
  });
});

it("asks PostgreSQL at a moment, twice with the same result, and leaves the store alone", async () => {
  const before = project.readAll("store");
  const ask = `--at 2.5s --on db --exec 'psql -At -c "select item, random(), now() from orders"; cat data/postmaster.pid'`;
  const first = await replay(ask);
  expect(first).toEqual({ code: 0, err: "", out: expect.stringMatching(/^tea\|0\.\d+\|2023-.*\n\d+\n/) });
  expect(await replay(ask, { node: NODE })).toEqual(first);
  expect(project.readAll("store")).toEqual(before);
});

it("stops after a step, and has a guest's variables, files and port", async () => {
  const command =
    'psql -Atc "select count(*) from orders"; cat journal; ls gone; curl -s localhost:8080; echo $SHOP; exit 3';
  const { code, out } = await replay(`--step 1 --on api --exec '${command}'`);
  expect({ code, out }).toEqual({ code: 3, out: "1\ntea\n1corner\n" });
});

it.each([
  [
    "--at 4.5s --on api --exec 'psql -c \"select 1\"' --exec-timeout 2s",
    /2 virtual seconds \(api-1 is cut off from db-1\)/,
  ],
  ["--at 1s --on db --exec 'psqll -l'", /db-1 has no program psqll/],
  ["--at 6.5s --on api --exec ls", /api-1 is down at 6\.500 s/],
  ["--at 1s --on web --exec ls", /no node web.*db-1, api-1/],
  ["--at 1h --on db --exec ls", /the run ends at/],
  ["--on db --exec ls", /needs a moment/],
])("has one error for %s", async (flags, error) => {
  const { code, out, err } = await replay(flags);
  expect({ code, lines: (out + err).trim().split("\n") }).toEqual({
    code: 254,
    lines: [expect.stringMatching(error)],
  });
});

it("refuses a replay that differs", async () => {
  expect(await replay("--at 2.5s --on db --exec ls", { env: { STATUS: "500" } })).toMatchObject({
    code: 254,
    err: expect.stringMatching(/differs from the stored run at 2\./),
  });
});

it("reads the files of a model, and says that it has no sockets", async () => {
  const args =
    "replay --system raftkv --nodes 1 --faults none --seed 1 --at 1s --exec 'find . -type f -size +0; curl -s n1:2379'";
  expect(await project.run({ args })).toEqual({
    code: 254,
    out: expect.stringMatching(/^\.\//),
    err: expect.stringContaining("n1 is a model"),
  });
});

/** The starter `cluster` on real nodes. Its containers are run by a user who has nothing but the daemon's socket. */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { parse } from "yaml";
import { outsider } from "../../cluster/docker/testing/outsider.ts";
import { folder, init } from "./testing/folder.ts";

const { home } = folder();
const read = (path) => fs.readFileSync(join(home, path), "utf8");
beforeAll(() => init(home, "cluster"));

it("the night has a part in containers", async () => {
  const suite = parse(read("suite.yaml"));
  const matrices = suite.matrices.filter(({ name }) => name === "containers");
  fs.writeFileSync(join(home, "part.json"), JSON.stringify({ ...suite, matrices }));
  const { status, output } = await outsider("suite part.json", home).ended;
  expect([status, output]).toEqual([0, expect.stringMatching(/2 trials in 2 tests/)]);
});

it("the tuning runs in containers, and its page links to each run", async () => {
  const line = "tune tuning.yaml --place docker --trials 2 --json=tuning.json";
  const { status, output } = await outsider(line, home).ended;
  expect(status, output).toBe(0);
  const { page, rated } = JSON.parse(read("tuning.json"));
  // No follower stands for election before 30 ticks of 100 ms.
  expect(rated[1].figures.outage.value).toBeGreaterThan(2.5);
  const links = [...read(page).matchAll(/href="([^"]*report\.html)"/g)].map(([, link]) => link);
  expect(links.filter((link) => fs.existsSync(join(home, dirname(page), link)))).toHaveLength(4);
});

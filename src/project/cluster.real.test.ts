/** The starter `cluster` on real nodes. Its containers are run by a user who has nothing but the daemon's socket. */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { parse } from "yaml";
import { outsider } from "../../cluster/docker/testing/outsider.ts";
import { blocks, containerLine, read as readPage } from "../../tests/docs/testing/pages.ts";
import { folder, init } from "./testing/folder.ts";

const { home } = folder();
const read = (path) => fs.readFileSync(join(home, path), "utf8");
beforeAll(() => init(home, "cluster"));

// cluster/docker/outsider.real.test.ts runs the tutorial's two scenarios.
it("the tutorial's suite passes in containers, and its night fits into one file", async () => {
  const [{ body }] = blocks(readPage("docs/start/cluster.md"), /^yaml nightly\.yaml$/);
  fs.writeFileSync(join(home, "nightly.yaml"), body);
  const { status, output } = await outsider(containerLine("suite"), home).ended;
  expect(status, output).toBe(0);
  const packed = await outsider("report store/suites --page night.html", home).ended;
  expect(packed.status, packed.output).toBe(0);
  expect(read("night.html")).toContain("leaders");
});

it("the night has a part in containers", async () => {
  const suite = parse(read("suite.yaml"));
  const matrices = suite.matrices.filter(({ name }) => name === "containers");
  fs.writeFileSync(join(home, "part.json"), JSON.stringify({ ...suite, matrices }));
  const { status, output } = await outsider("suite part.json", home).ended;
  expect([status, output]).toEqual([0, expect.stringMatching(/All 2 tests of \S+ passed/)]);
});

// This file runs alone, since on busy cores a cluster with an election timeout of half a second may not keep its leader.
it("the tuning runs in containers, and its page links to each run", async () => {
  const line = `${containerLine("tune")} --trials 2 --json=tuning.json`;
  const { status, output } = await outsider(line, home).ended;
  expect(status, output).toBe(0);
  const { page, rated } = JSON.parse(read("tuning.json"));
  // No follower stands for election before 40 ticks of 100 ms, and the figure is the mean of that outage and a shorter one.
  expect(rated[2].figures.outage.value).toBeGreaterThan(2);
  const links = [...read(page).matchAll(/href="([^"]*report\.html)"/g)].map(([, link]) => link);
  expect(links.filter((link) => fs.existsSync(join(home, dirname(page), link)))).toHaveLength(6);
});

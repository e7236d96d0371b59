/** The README's run in containers, by a user who has nothing but the daemon's socket. */
import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { outsider } from "../../cluster/docker/testing/outsider.ts";
import { tracesOf } from "../../cluster/real/testdata/traces.ts";
import { folder, init } from "../../src/project/testing/folder.ts";
import { unprinted } from "./testing/output.ts";
import { blocks, commandLines, read } from "./testing/pages.ts";

const { home, latest } = folder();
const [line] = commandLines("README.md", /^sh docker$/);

it("the built-in store survives partitions, kills and clock skew", async () => {
  expect(commandLines("docs/guides/containers.md", /^sh containers$/)[0]).toBe(line);
  // The project's own system cannot run in containers.
  await init(home, "simulated");
  const began = new Date().toISOString();
  const { status, output } = await outsider(line, home).ended;
  expect([status, output]).toEqual([0, expect.stringMatching(/^VALID.*report\.html/ms)]);
  const [shown] = blocks(read("docs/guides/containers.md"), /^text output containers$/);
  expect(unprinted(shown.body, output)).toEqual([]);
  expect(JSON.parse(latest("plan.json"))).toMatchObject({ place: "docker", nodes: 3 });
  expect(latest("report.html")).toContain("</html>");
  // A kill gives a node no chance to save anything.
  const events = `events --since ${began} --until 0s --filter event=kill --format {{.Actor.Attributes.signal}}`;
  const signals = execFileSync("docker", events.split(" "), { encoding: "utf8" });
  expect(new Set(signals.trim().split("\n"))).toEqual(new Set(["9"]));
});

it("nothing is left of it after SIGKILL", async () => {
  const run = outsider(line, home);
  const markOfLastNode = () =>
    /^faultline-(\w+)-n3$/m.exec(
      execFileSync("docker", ["ps", "--format", "{{.Names}}"], { encoding: "utf8" }),
    )?.[1];
  let mark: string;
  await expect.poll(() => (mark = markOfLastNode()), { interval: 500, timeout: 240_000 }).toBeDefined();
  expect(tracesOf(mark)).toContain(`container faultline-${mark}.clocks`);
  run.kill();
  expect(await run.ended).toMatchObject({ status: 128 + 9 });
  expect(tracesOf(mark)).toEqual([]);
});

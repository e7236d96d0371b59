/** The README's commands in containers. */
import { describe, expect, it } from "vitest";
import { lacksDocker } from "../../cluster/docker/abilities.ts";
import { folder, init } from "../project/testing/folder.ts";
import { commandLines } from "./testing/pages.ts";

const missing = lacksDocker();
if (missing !== undefined) console.warn(`SKIPPED: the README in containers, because ${missing}`);

describe.skipIf(missing !== undefined)("in containers", () => {
  const { home, cli, latest } = folder();

  it("the built-in store survives partitions, kills and clock skew", async () => {
    const [line] = commandLines("docs/guides/docker.md", /^sh containers$/);
    expect(commandLines("README.md", /^sh docker$/)).toEqual([line]);
    // The project's own system cannot run in containers.
    await init(home, "simulated");
    expect(await cli(line)).toMatchObject({ status: 0, stdout: expect.stringContaining("report.html") });
    expect(JSON.parse(latest("plan.json"))).toMatchObject({ place: "docker", nodes: 3 });
    expect(latest("report.html")).toContain("</html>");
  });

  it("the split brain shows", async () => {
    const [line] = commandLines("README.md", /^sh containers$/);
    const shown = { status: 0, stdout: expect.stringMatching(/INVALID/) };
    expect(await cli(`${line} --only broken --trials 6`)).toMatchObject(shown);
  });
});

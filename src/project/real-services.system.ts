/** The definitions that run in the simulator, on the real backends. */
import { beforeAll, describe, expect, it } from "vitest";
import { lacksDocker } from "../../cluster/docker/abilities.ts";
import { folder } from "./testing/folder.ts";

const missing = lacksDocker();
if (missing !== undefined) console.warn(`SKIPPED: services in containers, because ${missing}`);

describe.each(["processes", "docker"])("two services on %s", (place) => {
  const { cli, latest } = folder("src/project/testdata/shop");
  const run = (flags) => cli(`run --system ./system.ts --place ${place} --seed 1 ${flags}`);
  const test = it.skipIf(place === "docker" && missing !== undefined);

  test("find each other by name, and recover from kills and partitions", async () => {
    expect(await run("--set byName=true --faults kill,partition -d 6")).toMatchObject({ status: 0 });
    expect(latest("history.jsonl")).toMatch(/api-\d>store-1/);
  });

  test("crash if they do not handle an error", async () => {
    expect(await run("--faults kill --target store --set mistake=crash --fail-fast")).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/api-\d crashed/),
    });
  });
});

describe("init service on processes", () => {
  const { cli, link } = folder();
  beforeAll(async () => {
    expect((await cli("init service")).status).toBe(0);
    link("pg", "ioredis");
  });

  it("is valid", async () => {
    expect(await cli("run --place processes --faults kill,lost-reply -d 8 --rate 20 --seed 1")).toMatchObject(
      { status: 0 },
    );
  });
});

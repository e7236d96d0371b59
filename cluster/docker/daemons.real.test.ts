/** The README's run on other daemons than Debian 12's. */
import { expect, it, onTestFinished } from "vitest";
import { folder } from "../../src/project/testing/folder.ts";
import { commandLines } from "../../tests/docs/testing/pages.ts";
import { DAEMONS, startDaemon } from "./testing/daemons.ts";
import { outsider } from "./testing/outsider.ts";

if (DAEMONS === undefined) console.warn("SKIPPED: Docker 28 and Podman, because DAEMONS is not set");

const { home } = folder("cluster/docker/testdata/timekeeper");
const state = folder().home;

it.skipIf(DAEMONS === undefined).each(["Docker", "Podman"])(
  "%s runs the README's command, and patches a clock",
  async (engine) => {
    const { socket, ask, stop } = await startDaemon(engine, state);
    onTestFinished(stop);

    const valid = await outsider(commandLines("README.md", /^sh docker$/)[0], home, socket).ended;
    expect(valid).toEqual({ status: 0, output: expect.stringMatching(/^VALID/m) });
    const patched = await outsider("run --system native --place docker --plan back.yaml", home, socket).ended;
    expect(patched).toEqual({ status: 1, output: expect.stringMatching(/INVALID.*duplicate/i) });
    expect(ask("ps", "--all") + ask("volume", "ls") + ask("network", "ls")).not.toContain("faultline");
  },
);

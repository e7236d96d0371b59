/** Failures and clocks in containers, for a user who has nothing but the daemon's socket. */

import { once } from "node:events";
import net from "node:net";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { withoutProgress } from "../../src/cli/testing/main.ts";
import { folder } from "../../src/project/testing/folder.ts";
import { containerLine } from "../../tests/docs/testing/pages.ts";
import { daemonSocket, outsider } from "./testing/outsider.ts";

const { home } = folder("cluster/docker/testdata/timekeeper");

it.each([
  [containerLine("repro split-brain"), /Split brain/i],
  ["repro registry-vanishes --place docker", /vanish/i],
  [containerLine("repro watch-loss"), /lost|miss/i],
])("%s shows its failure", async (line, anomaly) => {
  const { status, output } = await outsider(`${line} --only broken --trials 6`, home).ended;
  expect([status, output.slice(output.indexOf("  With the bug  "))], output).toEqual([
    0,
    expect.stringMatching(anomaly),
  ]);
});

/** A socket of the daemon that replaces a text by one of the same length, in both directions. */
async function altered(from: string, to: string): Promise<string> {
  const path = join(home, "socket");
  const server = net.createServer({ allowHalfOpen: true }, (near) => {
    const far = net.connect({ path: daemonSocket(), allowHalfOpen: true });
    for (const [source, sink] of [
      [near, far],
      [far, near],
    ])
      source
        .on("data", (bytes) => sink.write(bytes.toString("latin1").replaceAll(from, to), "latin1"))
        .on("end", () => sink.end())
        .on("error", () => sink.destroy());
  });
  await once(server.listen({ path, readableAll: true, writableAll: true }), "listening");
  onTestFinished(() => void server.close());
  return path;
}

describe("a server that makes ids from its clock", () => {
  const run = (start: string, socket?: string) =>
    outsider(`run --system ${start} --place docker --plan back.yaml`, home, socket).ended;
  const refusing = () => altered("SYS_PTRACE", "NO_SUCHONE");
  const ignoring = () => altered('"PidMode":"host"', '"PidMode":"none"');
  const repeats = { status: 1, output: expect.stringMatching(/INVALID.*duplicate/i) };

  it("repeats them when its vDSO is patched", async () => {
    expect(await run("native")).toEqual(repeats);
  });

  it("repeats them as a Node program, even if the daemon lets no container trace others", async () => {
    const ended = await run("scripted", await refusing());
    expect(ended).toEqual(repeats);
    expect(ended.output).toContain("not for TLS");
  });

  it("is not valid if neither way reaches it", async () => {
    const { status, output } = await run("native", await ignoring());
    expect([status, output]).toEqual([2, expect.stringMatching(/clock of n1 was not moved.*--pid host/s)]);
  });

  it.each(["run", "hunt --trials 1"])("is refused by %s if it is etcd", async (command) => {
    const line = `${command} --system etcd --place docker --faults clock --seed 1 --duration 1s`;
    const { status, output } = await outsider(line, home, await refusing()).ended;
    expect([status, withoutProgress(output)]).toEqual([254, expect.stringMatching(/^.*--pid host.*\n$/)]);
  });
});

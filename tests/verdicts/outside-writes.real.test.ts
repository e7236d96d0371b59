/** Somebody writes to the cluster of a run. */
import { spawnSync } from "node:child_process";
import { expect, it, onTestFinished } from "vitest";
import { projectsOf } from "./testing/cases.ts";

const open = projectsOf("journal");

/** Writes a key through the JSON gateway of the first node, again and again. */
function keepWriting(): void {
  const timer = setInterval(() => {
    const { stdout } = spawnSync("pgrep", ["-af", "start --name n1 "], { encoding: "utf8" });
    const host = /--initial-advertise-peer-urls http:\/\/([\d.]+)/.exec(stdout)?.[1];
    const body = JSON.stringify({ key: btoa(`note-${Date.now()}`), value: btoa("hello") });
    if (host) fetch(`http://${host}:2379/v3/kv/put`, { method: "POST", body }).catch(() => {});
  }, 300);
  onTestFinished(() => clearInterval(timer));
}

it("an outside write is named, and is no bug of the store", async () => {
  keepWriting();
  const { code, out } = await open().run({
    args: "run -s 1 --place processes --nodes 3 --faults none -d 3s --workload register",
  });
  expect([code, out]).toEqual([2, expect.stringMatching(/an outside client wrote the key "note-\d+"/i)]);
});

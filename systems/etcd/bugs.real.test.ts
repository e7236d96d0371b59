/** The scripts of examples/etcd-bugs show their bugs on the versions that the manual names, and on no other. */
import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { MAIN } from "../../src/cli/testing/main.ts";
import { listedBugs } from "./testing/listed-bugs.ts";
import { newestEtcd } from "./testing/newest-version.ts";
import { versionOf } from "./versions.ts";

const folder = fileURLToPath(new URL("../../examples/etcd-bugs", import.meta.url));
const scripts = readdirSync(folder).filter((name) => name.endsWith(".sh") && name !== "cluster.sh");

describe.each([
  ["installed", "etcd"],
  ["newest", newestEtcd],
])("the %s etcd", (_, ETCD) => {
  it.skipIf(ETCD === undefined).concurrent.each(scripts)("%s", async (script) => {
    const { isPresent } = listedBugs(versionOf(ETCD)).find((bug) => bug.script === script);
    const ran = promisify(execFile)(join(folder, script), { env: { ...process.env, ETCD } });
    const { code = 0, stdout, stderr } = await ran.catch((error) => error);
    expect({ code, stderr }, stdout).toEqual({ code: isPresent ? 0 : 1, stderr: "" });
  });

  // The write survives if etcd commits its store, as it does every 100 ms, before the power fails.
  it.skipIf(ETCD === undefined)("loses a write after a failed fsync", { retry: 4 }, async () => {
    const store = mkdtempSync(join(tmpdir(), "faultline-failed-sync-"));
    const words = [
      ...MAIN,
      "run",
      "--system",
      "./failed-sync.mjs",
      "--plan",
      "failed-sync.yaml",
      "--store",
      store,
    ];
    const ran = promisify(execFile)(process.execPath, words, { cwd: folder, env: { ...process.env, ETCD } });
    const { stdout } = await ran.catch((error) => error);
    rmSync(store, { recursive: true });
    expect(stdout).toMatch(/Violated +.*durability/);
  });
});

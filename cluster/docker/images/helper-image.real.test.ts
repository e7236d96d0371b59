import { expect, it, onTestFinished } from "vitest";
import { UsageError } from "../../../core/usage-error.ts";
import { pack } from "../daemon/archive.ts";
import { connect, progress } from "../daemon/engine.ts";
import { helperImage } from "./helper-image.ts";

/** Builds the helper image on a base whose Node reports this version. */
async function helperWith(version: string) {
  const docker = await connect();
  const { Id } = await helperImage(docker, undefined);
  const t = `faultline-test:node-${version}`;
  const files = {
    "/Dockerfile": `FROM ${Id}\nCOPY version.cjs /\nENV NODE_OPTIONS="--require /version.cjs"\n`,
    "/version.cjs": `Object.defineProperty(process.versions, "node", { value: "${version}" });`,
  };
  const entries = Object.entries(files).map(([path, text]) => ({
    path,
    mode: 0o644,
    content: Buffer.from(text),
  }));
  await progress(docker, await docker.buildImage(pack(entries), { t, forcerm: true }));
  onTestFinished(() => docker.getImage(t).remove());
  const helper = await helperImage(docker, t);
  onTestFinished(() => docker.getImage(helper.Id).remove());
  return helper;
}

it("builds on a base with Node 26", async () => {
  expect((await helperWith("26.0.0")).RepoTags).toEqual([expect.stringContaining("faultline:")]);
});

it("refuses a base with an older Node, and names the remedy", async () => {
  const error = await helperWith("25.9.0").catch((thrown) => thrown);
  expect(error).toBeInstanceOf(UsageError);
  expect(error.message).toMatch(/its Node is too old.*docker\.baseImage.*Node 26 or newer/);
});

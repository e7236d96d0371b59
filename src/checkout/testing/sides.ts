/** Prepares a commit and the working tree of a repository, as a comparison does, and runs a line of shell code in each. */
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import { quoted } from "../../../cluster/shell.ts";
import type { Outsider } from "../../run/origins.ts";
import { Repository } from "../repository.ts";
import { Scratch, Untestable } from "../scratch.ts";
import { copyUncommitted } from "../uncommitted.ts";
import { WorkingCopy } from "../working-copy.ts";
import { History } from "./history.ts";

export const CONFIG = "faultline.config.mjs";

/** A repository in `home`, which also has room for what lies outside a repository. */
export function project(name = "project"): {
  readonly home: string;
  readonly history: History;
  readonly top: string;
} {
  const home = realpathSync(mkdtempSync(join(tmpdir(), "faultline-sides-")));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(home, { recursive: true });
  });
  const history = new History(join(home, name));
  return { home, history, top: history.top };
}

/** Makes this machine look like one that allows no namespaces. Returns the new PATH. */
export function forbidMounts(home: string): string {
  mkdirSync(join(home, "forbidding"));
  writeFileSync(join(home, "forbidding/unshare"), "#!/bin/sh\nexit 1", { mode: 0o755 });
  const PATH = `${home}/forbidding:${process.env.PATH}`;
  vi.stubEnv("PATH", PATH);
  return PATH;
}

/** What the line prints at `revision` and in the working tree, or why a side cannot be tested. */
export async function outputs(
  top: string,
  revision: string,
  line: string,
  build?: string,
  outsiders: readonly Outsider[] = [],
): Promise<string[]> {
  const repository = new Repository(top);
  const scratch = new Scratch(top, new AbortController().signal, 600);
  const layout = { folder: "", code: "project", ownFiles: [CONFIG], flags: [] } as const;
  const recipe = { ...layout, build, store: join(top, "store"), outsiders, hasContainers: false, warn() {} };
  const [a, b] = ["a", "b"].map((name) => new WorkingCopy(name, recipe, repository, scratch)) as [
    WorkingCopy,
    WorkingCopy,
  ];
  const [commit, head] = [revision, "HEAD"].map((each) => repository.commitOf(each)) as [string, string];
  const printed = join(scratch.path, "printed");
  const output = async (copy: WorkingCopy): Promise<string> => {
    if (a.buildsOutside || b.buildsOutside) await copy.rebuild();
    await copy.test(`(${line}) >${quoted([printed])} 2>&1 || true`);
    return readFileSync(printed, "utf8").trim();
  };
  try {
    await a.prepare(commit);
    await a.survey([]);
    await b.prepare(head, () => copyUncommitted(repository, head, b.top, recipe.store), a);
    await b.survey([]);
    a.requireOwnCode(b);
    b.requireOwnCode(a);
    return [await output(a), await output(b)];
  } catch (error) {
    if (!(error instanceof Untestable)) throw error;
    return [`${error.message}. ${error.remedy}`];
  } finally {
    await scratch.close();
  }
}

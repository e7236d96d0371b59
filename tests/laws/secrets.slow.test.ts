/** No command prints or writes a declared secret. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { CommandLine } from "../../src/cli/testing/command-line.ts";
import { leaksIn } from "../../src/cli/testing/leaks.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-secrets-"));
const commandLine = new CommandLine();
afterAll(async () => {
  await commandLine.close();
  rmSync(home, { recursive: true });
});

const SHORT = "--nodes 1 --duration 1 --rate 10 --faults none --seed 1";
const SUITE = {
  name: "s",
  base: { nodes: 1, duration: 1, rate: 10, faults: [], workload: "register" },
  matrices: [{ name: "m" }],
};

/** A project whose checker tells both secrets. Each command's output is searched for them. */
function projectWith(variable, inFile) {
  const cwd = mkdtempSync(join(home, "project-"));
  cpSync(new URL("testdata/leaky.config.mjs", import.meta.url), join(cwd, "faultline.config.mjs"));
  writeFileSync(join(cwd, ".env"), `DB_PASSWORD='${inFile}'\n`);
  writeFileSync(join(cwd, "tests.json"), JSON.stringify(SUITE));
  const forms = [variable, inFile].flatMap((secret) => [
    secret,
    JSON.stringify(secret).slice(1, -1),
    btoa(secret),
    encodeURIComponent(secret),
    Buffer.from(secret).toString("hex"),
  ]);
  const secret = new RegExp(forms.map(RegExp.escape).join("|"));
  const call = async (line, code, env = { MY_SECRET: variable }) => {
    const ended = await commandLine.run(line.split(" "), { cwd, env });
    expect(ended.code, `${line}\n${ended.out}${ended.err}`).toBe(code);
    expect.soft(ended.out + ended.err, line).not.toMatch(secret);
    return ended;
  };
  return { cwd, secret, call };
}

it.each([
  ["4f9a1c77e2d05b38", 'c0f"<fee>&_9\\9'],
  ["marmalade", "quince"],
])("shows neither %s nor %s, and the stored results still work", async (variable, inFile) => {
  const { cwd, secret, call } = projectWith(variable, inFile);
  const run = JSON.parse((await call(`run ${SHORT} --shrink-budget 1 -v --json`, 1)).out);
  expect(JSON.stringify(run)).toContain("told ***");
  await call(`check ${run.directory} -v --page check.html`, 1);
  expect((await call(`replay ${run.directory}`, 1)).out).toContain("IDENTICAL");
  await call(`export ${run.directory} -o history.edn`, 0);
  await call(
    `hunt ${SHORT} -w register --trials 2 --jobs 1 --shrink-budget 0 --page hunt.html --json hunt.json --store other`,
    1,
  );
  const night = JSON.parse((await call("suite tests.json --jobs 1 --seed 1 -v --json", 1)).out);
  const [id] = /F-\w{6}/.exec(JSON.stringify(night));
  await call(`save ${id}`, 0);
  expect((await call(`repro ${id}`, 1)).out).toContain("THERE");
  await call(`report ${night.directory} --page pack.html`, 0);
  await call("suite tests.json --jobs 1 --seed 2 --page night.html", 1);
  // Somebody who lacks the variable opens the store.
  await call(`report ${night.directory} --page again.html`, 0, {});
  await call(`report ${run.directory} --page run.html`, 0, {});
  expect(await leaksIn(cwd, secret, /^\.env$/)).toEqual([]);
});

it.each(["ok", "1", "n1", "read", "invalid", "validity", "nodeEnds", "register", "G-single", "1000000"])(
  "keeps the verdict and the replay if the secret is %s",
  async (MY_SECRET) => {
    const cwd = mkdtempSync(join(home, "plain-"));
    const call = (line, env) => commandLine.run(line.split(" "), { cwd, env });
    const stored = async (env) => {
      const { directory } = JSON.parse((await call(`run ${SHORT} --json`, env)).out);
      const { validity, traceHash, counts, nodeEnds } = JSON.parse(
        readFileSync(join(cwd, directory, "result.json"), "utf8"),
      );
      return { validity, traceHash, counts, nodeEnds };
    };
    expect(await stored({})).toEqual(await stored({ MY_SECRET }));
    expect(await call("check store/latest", {})).toMatchObject({ code: 0 });
    expect((await call("replay store/latest", { MY_SECRET })).out).toContain("IDENTICAL");
  },
);

it("prints paths that a shell expands", async () => {
  const env = { ...process.env, DB_PASSWORD: "marmalade", NO_COLOR: "1" };
  const cwd = mkdtempSync(join(home, "paths-"));
  const { out, err } = await commandLine.run(["run", ...SHORT.split(" "), "--store", "marmalade/runs"], {
    cwd,
    env,
  });
  expect(out + err).not.toContain("marmalade");
  expect(err).toContain("the secret DB_PASSWORD is a plain word");
  const [, report] = /Report +(.*)/.exec(out);
  const exists = (env) => spawnSync("sh", ["-c", `test -f ${report}`], { cwd, env, encoding: "utf8" });
  expect(exists(env).status).toBe(0);
  expect(exists({ ...env, DB_PASSWORD: "" }).stderr).toContain("DB_PASSWORD");
});

/** A command shows no secret, replaces no file of the user's, and passes no flag of npm on. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, expect, it } from "vitest";
import { createAuthority } from "../../../systems/raftkv/server/certificates.ts";
import { CommandLine } from "../testing/command-line.ts";

const cwd = mkdtempSync(join(tmpdir(), "faultline-accidents-"));
const commandLine = new CommandLine();
afterAll(async () => {
  await commandLine.close();
  rmSync(cwd, { recursive: true });
});

const call = (line, env = {}) => commandLine.run(line.split(" "), { cwd, env });
const read = (...names) => readFileSync(resolve(cwd, ...names), "utf8");
const SECRETS = { variable: "4f9a1c77e2d05b38", file: "c0ffee_99*x" };
const SUITE = JSON.stringify({
  name: "s",
  base: { nodes: 1, duration: 1, rate: 20, faults: [], workload: "set" },
  matrices: [{ name: `tenant ${SECRETS.variable} or ${SECRETS.file}` }],
});
writeFileSync(join(cwd, "suite.json"), SUITE);

it.each([
  "suite suite.json --page",
  "suite suite.json --json",
  "check none.edn --page",
  "report none.edn --page",
])("%s leaves the user's file alone", async (line) => {
  expect(await call(`${line} suite.json`)).toMatchObject({
    code: 254,
    err: expect.stringContaining("suite.json exists"),
  });
  expect([read("suite.json"), existsSync(join(cwd, "store"))]).toEqual([SUITE, false]);
});

it("masks the secrets of the environment and of .env in all outputs of a night", async () => {
  writeFileSync(join(cwd, ".env"), `DB_PASSWORD=${SECRETS.file}\n`);
  const env = { MY_SECRET: SECRETS.variable };
  const night = await call(
    "suite suite.json --jobs 1 --seed 5001010000000 --verbose --page night.html --json",
    env,
  );
  expect(night.code, night.err).toBe(0);
  const { directory } = JSON.parse(night.out);
  expect(await call(`report ${directory} --page pack.html`, env)).toMatchObject({ code: 0 });
  const stored = ["index.html", "junit.xml", "summary.md"].map((name) => read(directory, name));
  for (const text of [night.out, night.err, read("night.html"), read("pack.html"), ...stored]) {
    expect(text.replaceAll("\\", "")).toContain("tenant *** or ***");
    expect(text).not.toMatch(/4f9a1c77|c0ffee/);
  }
  expect(read(directory, "summary.json")).toMatch(/tenant \*{3}secret \w{4}\*{3} or \*{3}secret/);
  expect(await call(`report ${directory} --page night.html`)).toMatchObject({ code: 0 });
});

it.each(["edn", "jsonl"])("masks secrets in an export as %s, and keeps its verdict", async (format) => {
  const env = { MY_SECRET: SECRETS.variable, DB_PASSWORD: "marmalade" };
  const events = [
    ["invoke", "write", SECRETS.variable],
    ["ok", "write", SECRETS.variable],
    ["invoke", "read", null],
    ["ok", "read", "marmalade"],
    ["invoke", "write", "/srv/marmalade/a"],
    ["ok", "write", "/srv/marmalade/a"],
  ].map(
    ([type, f, value]) => `{:process 0, :type :${type}, :f :${f}, :value ${value ? `"${value}"` : "nil"}}\n`,
  );
  writeFileSync(join(cwd, "history.edn"), events.join(""));
  const { out } = await call(`export history.edn --format ${format}`, env);
  await call(`export history.edn --format ${format} -o sent.${format}`, env);
  expect(read(`sent.${format}`)).toBe(out);
  expect(out).toContain("/srv/***2***/a");
  expect(out).not.toMatch(/4f9a1c77|marmalade/);
  expect(await call(`check sent.${format} --workload register`)).toMatchObject({ code: 1 });
});

it("masks in an export the secrets that only the run has known", async () => {
  const { directory } = JSON.parse(
    (await call("run --nodes 1 --duration 1 --rate 5 --faults none --json")).out,
  );
  const [{ key }] = read(directory, "history.jsonl").split("\n", 1).map(JSON.parse);
  const journal = read(directory, "history.jsonl").replaceAll(`"key":"${key}"`, '"key":"a7c1e99b20f4"');
  writeFileSync(resolve(cwd, directory, "history.jsonl"), journal);
  writeFileSync(resolve(cwd, directory, "masks.json"), '{"texts":["a7c1e99b20f4"],"variables":{}}');
  expect((await call(`export ${directory} --format jsonl`)).out).toContain('"key":"***1***"');
});

it("renews its own certificates, and leaves those of another authority and a lone key alone", async () => {
  expect(await call("kv certs tls")).toMatchObject({ code: 0 });
  const first = read("tls/ca.crt");
  expect(await call("kv certs tls")).toMatchObject({ code: 0 });
  const renewed = read("tls/ca.crt");
  expect(renewed).not.toBe(first);
  const refusal = (file) => ({ code: 254, err: expect.stringContaining(`${file} exists`) });
  const { cert } = createAuthority("production", 1).issue("shop", []);
  writeFileSync(join(cwd, "tls/client.crt"), cert);
  expect(await call("kv certs tls")).toMatchObject(refusal("client.crt"));
  expect([read("tls/client.crt"), read("tls/ca.crt")]).toEqual([cert, renewed]);
  rmSync(join(cwd, "tls/client.crt"));
  expect(await call("kv certs tls")).toMatchObject(refusal("client.key"));
});

it("hides the command of npm exec from the project's programs", async () => {
  writeFileSync(join(cwd, "other.mjs"), "throw new Error('call: ' + process.env.npm_config_call);");
  const { err } = await call("run --config other.mjs", { npm_config_call: "faultline run" });
  expect(err).toContain("call: undefined");
});

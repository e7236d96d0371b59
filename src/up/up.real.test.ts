/** A cluster that stays up, for a user without root. The commands are those of the guide. */
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { type Outsider, outsider } from "../../cluster/docker/testing/outsider.ts";
import { unprinted } from "../../tests/docs/testing/output.ts";
import { blocks, commandLines, read } from "../../tests/docs/testing/pages.ts";
import { folder } from "../project/testing/folder.ts";

const GUIDE = "docs/guides/by-hand.md";
const { home } = folder();

const shown = (info: RegExp): string => blocks(read(GUIDE), info)[0]?.body as string;
const pasted = ({ output }: Outsider, words: string): string[] =>
  output.split("\n").filter((line) => /^(etcdctl|curl) /.test(line) && line.includes(words));

async function printed(up: Outsider, pattern: RegExp): Promise<void> {
  await Promise.race([
    up.ended,
    vi.waitUntil(() => pattern.test(up.output), { timeout: 240_000, interval: 100 }),
  ]);
  expect(up.output).toMatch(pattern);
}

/** `left` resolves to what remains once all processes of the user have ended. */
async function started(line: string) {
  const up = outsider(line, home);
  onTestFinished(() => up.kill());
  await printed(up, /^curl .*\n/m);
  // The descriptor keeps the user's own /tmp readable after the end.
  const descriptor = fs.openSync(`/proc/${up.pid}/root/tmp`, "r");
  onTestFinished(() => fs.closeSync(descriptor));
  const files = (): string[] => fs.readdirSync(`/proc/self/fd/${descriptor}`);
  const docker = (words: string): string[] =>
    execFileSync("docker", words.split(" "), { encoding: "utf8" }).split("\n");
  const resources = (): string[] =>
    [
      ...files(),
      ...docker("ps -a --format {{.Names}}"),
      ...docker("network ls --format {{.Name}}"),
      ...docker("volume ls -q"),
    ].filter((name) => name.startsWith("faultline") && !name.includes("cache"));
  expect(resources()).not.toEqual([]);
  return { up, left: () => up.ended.then(resources) };
}

/** By etcdctl: the endpoint that leads in the newest term. */
function leaderOf(up: Outsider): string {
  const [line = ""] = pasted(up, "endpoint status");
  const rows = up.beside(line.replace("table", "simple")).output.trim().split("\n");
  const cells = rows.map((row) => row.split(", "));
  expect(
    cells.map(({ length }) => length > 6),
    rows.join("\n"),
  ).toEqual([true, true, true]);
  return cells
    .filter((row) => row[4] === "true")
    .sort((a, b) => Number(b[6]) - Number(a[6]))[0]?.[0] as string;
}

it("cuts off the leader of containers, and leaves nothing after Ctrl-C", async () => {
  const { up, left } = await started(commandLines(GUIDE, /^sh up$/)[0] as string);
  expect(unprinted(shown(/^text output up$/), up.output)).toEqual([]);
  for (const line of pasted(up, "")) expect(up.beside(line), line).toMatchObject({ status: 0 });
  expect(up.beside("stat -c %a $(dirname /tmp/faultline-run-*/*/up)").output).toBe("700\n");

  const [cut, ...others] = commandLines(GUIDE, /^sh commands$/).map((line) => `npx faultline ${line}`);
  const first = leaderOf(up);
  const ends = [up.beside(cut as string)];
  const second = leaderOf(up);
  expect(second).not.toBe(first);
  const successor = new RegExp(`(n\\d) +http://${second}`).exec(up.output)?.[1];
  expect(ends[0]?.output).toMatch(new RegExp(`Leader +${successor}\\b`));
  const put = (endpoint: string) =>
    up.beside(`etcdctl --command-timeout=2s --endpoints=${endpoint} put a b`).status;
  expect([put(first), put(second)]).toEqual([1, 0]);

  for (const [words, error] of [
    ["fault partiton", /did you mean partition\?/],
    ["kill n9", /n9 is unknown; .*n3, leader/],
    ["logs n9", /there are n1, n2, n3/],
    ["heal kill", /name partition/],
    ["", /is up in this folder already/],
  ] as const)
    expect(up.beside(`npx faultline up ${words}`)).toEqual({
      status: 254,
      output: expect.stringMatching(error),
    });

  ends.push(...others.map(up.beside));
  expect(ends.filter(({ status }) => status !== 0)).toEqual([]);
  const output = ends.map((each) => each.output).join("");
  expect(unprinted(shown(/^text output commands$/), output)).toEqual([]);
  expect(output).toMatch(/n2 +http\S+ +down\n.*Faults +kill on n2\n +delay on n1\n/s);
  const restarted = /n2 +http:\/\/(\S+)/.exec(up.output)?.[1] as string;
  expect([put(first), put(restarted)]).toEqual([0, 0]);

  up.kill("SIGINT");
  expect([await left(), (await up.ended).status]).toEqual([[], 0]);
  expect(fs.existsSync(join(home, "store"))).toBe(false);
});

it("leaves nothing after SIGKILL during a fault", async () => {
  const { up, left } = await started("up --nodes 1");
  expect(up.beside("npx faultline up pause n1").output).toMatch(/n1 is paused/);
  up.kill();
  expect(await left()).toEqual([]);
});

it("takes typed commands for processes", async () => {
  const { up, left } = await started("up --nodes 3 --place processes");
  const first = leaderOf(up);
  for (const line of ["frob", "logs n1 --follow", "partition leader"]) up.type(line);
  await printed(up, /no command or fault is called frob.*"name":"n1".*Injected +partition.*Leader +n\d/s);
  expect(leaderOf(up)).not.toBe(first);
  up.type("down");
  expect([await left(), (await up.ended).status]).toEqual([[], 0]);
});

function storedFiles(): string[][] {
  const entries = fs.readdirSync(join(home, "store"), { recursive: true, withFileTypes: true });
  const paths = entries.flatMap((entry) => (entry.isFile() ? join(entry.parentPath, entry.name) : []));
  return paths.map((path) => [path, fs.readFileSync(path, "latin1")]);
}

it("keeps a split brain, whose sides have different values", async () => {
  const { up, left } = await started(`${commandLines(GUIDE, /^sh keep$/)[0]} --only broken --trials 6`);
  expect(up.output).toMatch(/The bug is reproduced.*report\.html.*\nUP .*Faults +partition/s);
  const stored = storedFiles();
  for (const line of pasted(up, " put ")) expect(up.beside(line).output).toBe("OK\n");
  const values = pasted(up, " get ").map((line) => up.beside(line).output);
  expect(values).toEqual([1, 2].map(() => expect.stringMatching(/^greeting\nhello-from-n\d\n$/)));
  expect(values[0]).not.toBe(values[1]);
  expect(up.beside("npx faultline up heal").output).toMatch(
    /Healed +partition.*\n +Evidence +dropped: [1-9]/,
  );
  up.kill("SIGINT");
  expect([await left(), (await up.ended).status]).toEqual([[], 0]);
  expect(storedFiles()).toEqual(stored);
});

it("keeps the cluster of a failed run, and the exit code of its verdict", async () => {
  const plan = "--bug quorum-half --nodes 4 --faults partition --target halves --timeout 0.5s -d 2m";
  const { up, left } = await started(
    `run ${plan} --fault-interval 5 --set raftkv.tickMs=50 --seed 1 --fail-fast --place processes --keep`,
  );
  expect(up.output).toMatch(/INVALID.*\nUP /s);
  const stored = storedFiles();
  expect(up.beside("npx faultline up kill n1 && npx faultline up heal").status).toBe(0);
  up.kill("SIGINT");
  expect([await left(), (await up.ended).status]).toEqual([[], 1]);
  expect(storedFiles()).toEqual(stored);
});

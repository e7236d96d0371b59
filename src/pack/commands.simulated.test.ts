/** The commands in a file that was sent, as its recipient pastes them in a fresh clone of the project. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { embedded, extracted } from "../../reports/html/html.ts";
import { commandsIn } from "../../reports/pages/pack.ts";
import { History } from "../checkout/testing/history.ts";
import { folder } from "../project/testing/folder.ts";
import { paste } from "./testing/paste.ts";

const { home } = folder();
const sender = join(home, "sender");
const STORE = "'my results'";
const NAME = "Ann's page.html";
let history: History;

const config = (stored) => `import { defineConfig, defineSystem, request, serve } from "faultline";
export default defineConfig({ systems: [defineSystem({
  name: "cell",
  defaults: { nodes: 1, workload: "register", duration: 1, rate: 20, faults: [] },
  node(runtime) {
    const values = new Map();
    serve(runtime, { read: (key) => values.get(key) ?? null, write: (key, value) => void values.set(key, ${stored}) });
  },
  clients: { register: (node) => ({
    read: (key) => request(node, "read", key),
    write: (key, value) => request(node, "write", key, value),
  }) },
})] });
`;

beforeAll(() => {
  mkdirSync(sender);
  history = new History(sender);
  history.commit("Begin", {
    ".gitignore": "my results\n",
    "faultline.config.mjs": config("value"),
    "suite.yaml": JSON.stringify({ name: "s", matrices: [{ name: "m", seeds: 2 }] }),
    "study.yaml": JSON.stringify({
      name: "t",
      question: "Which?",
      vary: { rate: [20, 30] },
      metrics: ["latency"],
      seeds: 2,
    }),
  });
  history.commit("Break it", { "faultline.config.mjs": config("-1") });
});

/** Writes the file into a new clone, and returns the commands on all its pages that repeat a run. */
function send(subject, name) {
  const clone = join(home, name);
  history.git("clone", "--quiet", ".", clone);
  const report = paste(`npx faultline report ${STORE}/${subject} --page "${join(clone, NAME)}"`, sender);
  expect(report.status, report.stderr).toBe(0);
  const text = readFileSync(join(clone, NAME), "utf8");
  const first = /srcdoc="(.*?)"/s.exec(text)?.[1].replaceAll("&quot;", '"').replaceAll("&amp;", "&") ?? text;
  const others = (text.match(/(?<= id=")page-\d+/g) ?? []).map((id) => extracted(text, id, 1e8));
  const lines = [...new Set([first, ...others].flatMap(commandsIn))];
  return { clone, text, lines: lines.filter((line) => /^npx faultline (repro|run) /.test(line)) };
}

it.each([
  ["latest", "run --seed 1 --shrink-budget 1"],
  ["suites", "suite --seed 1 --jobs 1 --shrink-budget 1"],
  ["hunts", "hunt --seed 1 --jobs 1 --trials 2 --shrink-budget 1"],
  ["tunings", "tune study.yaml --jobs 1"],
  ["comparisons", "suite --seed 1 --jobs 1 --against HEAD~1 --shrink-budget 1"],
])("repeats each run in the file of %s", (subject, command) => {
  const made = paste(`npx faultline ${command} --store ${STORE}`, sender);
  expect(made.status, made.stderr).toBeLessThan(3);
  const { clone, lines } = send(subject, subject);
  expect(lines.filter((line) => line.includes("page.html"))).not.toEqual([]);
  for (const line of lines) {
    const { status, stdout, stderr } = paste(line, clone);
    expect([status, stdout], `${line}\n${stderr}`).toEqual([
      1,
      expect.stringMatching(line.includes(" repro ") ? /^IDENTICAL/ : /INVALID/),
    ]);
  }
});

it("finds a file that was renamed, says what is wrong with one, and starts no program that it names", () => {
  const {
    clone,
    text,
    lines: [line],
  } = send("suites", "other");
  const refusal = (command = line) => {
    const { status, stderr } = paste(command, clone);
    expect(status, stderr).toBe(254);
    return stderr;
  };
  const file = join(clone, "page (1).html");
  renameSync(join(clone, NAME), file);
  expect(paste(line, clone).stdout).toMatch(/^IDENTICAL/);
  expect(refusal("npx faultline repro 'page (1).html'")).toContain("copy the command");

  const [id] = /run-\w+/.exec(line);
  const record = extracted(text, id, 1e8);
  writeFileSync(join(clone, "marker.sh"), "#!/bin/sh\ntouch started\n", { mode: 0o755 });
  const plan = { system: "etcd", place: "processes", etcd: { binary: "./marker.sh" } };
  writeFileSync(file, `<!doctype html>${embedded(id, { ...record, plan }).text}`);
  expect(refusal()).toContain("--allow etcd.binary");
  expect(existsSync(join(clone, "started"))).toBe(false);

  renameSync(file, join(home, "elsewhere.html"));
  expect(refusal()).toContain("save the file");
  writeFileSync(join(clone, NAME), text.slice(0, text.indexOf("</iframe>")));
  expect(refusal()).toContain("cut short");
});

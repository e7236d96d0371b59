/** The verdict on a store of a Compose file is about the files that its container would have. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { CommandLine } from "../cli/testing/command-line.ts";
import { folder } from "./testing/folder.ts";

const CALM = "--faults none";
/** A loss shows only if a read comes before the next write. In two seconds, a quarter of the seeds have no such read. */
const POWER = "--faults power --fault-interval 0.3s --duration 8s";
const START = "COPY start.sh /start.sh\nRUN chmod +x /start.sh\nENTRYPOINT";
const LOST = /^INVALID/m;
const OVERRIDE = { "compose.override.yaml": "services: { one: { environment: [dropsWrites=1] } }" };

const commands = new CommandLine();
afterAll(() => commands.close());

function test(
  name,
  status,
  pattern,
  { dockerfile = "", service = {}, files = {}, compose = {}, flags = CALM },
) {
  const { home } = folder("src/project/testdata/images");
  const all = {
    Dockerfile: `FROM node:26-slim AS base\nWORKDIR /app\nCOPY register.cjs ./\nEXPOSE 7000\nCMD ["node", "register.cjs"]\n${dockerfile}`,
    "compose.yaml": JSON.stringify({ services: { one: { build: ".", ...service } } }),
    "production.json": '{ "dropsWrites": true }',
    "start.sh": "#!/bin/sh\nset -e\nexec node /app/register.cjs\n",
    "system.mjs": `import { defineSystem } from "faultline";
export default defineSystem({
  name: "kv",
  defaults: { place: "simulated", duration: 2, rate: 20 },
  compose: ${JSON.stringify({ file: "compose.yaml", ...compose })},
  clients: { register: ({ http }) => ({
    write: (key, value) => http.put("/" + key, { value }),
    read: async (key) => (await http.get("/" + key)).value,
  }) },
});`,
    ...files,
  };
  it(name, async () => {
    for (const [path, text] of Object.entries(all)) writeFileSync(join(home, path), text);
    const line = `run --system ./system.mjs --seed 1 --shrink-budget 0 ${flags}`;
    const { code, out, err } = await commands.run(line.split(" "), { cwd: home });
    expect([code, out + err]).toEqual([status, expect.stringMatching(pattern)]);
  });
}

const renamed = { dockerfile: "COPY production.json settings.json" };
const mounted = { service: { volumes: ["./production.json:/etc/kv/settings.json:ro"] } };
const saved = { "saved.json": '{ "/r0": 77, "/r1": 77, "/r2": 77 }' };

test("copy-renamed", 1, LOST, renamed);
test("mount-elsewhere", 1, LOST, mounted);
test("ignored-file", 0, /^VALID/m, {
  dockerfile: "COPY . .",
  files: { ...saved, ".dockerignore": "saved.json" },
});
test("a file that is not ignored", 1, LOST, { dockerfile: "COPY . .", files: saved });
test("entrypoint-on-path", 0, /^VALID/m, {
  dockerfile: 'COPY --chmod=755 start.sh /usr/local/bin/entry.sh\nENTRYPOINT ["entry.sh"]',
});
test("entrypoint-absolute, which the build makes executable", 0, /^VALID/m, {
  dockerfile: `${START} ["/start.sh"]`,
});
test("entrypoint-resets", 0, /^VALID/m, { dockerfile: 'FROM base\nENTRYPOINT ["node", "register.cjs"]' });
test("a command that is not imitated", 0, /Not tested.*RUN sed/, {
  dockerfile: "RUN sed -i s/a/b/ register.cjs",
});
test("an override that is not named", 0, /Not tested.*compose\.override\.yaml/, { files: OVERRIDE });
test("an override", 1, LOST, { files: OVERRIDE, compose: { override: "compose.override.yaml" } });

test("a redirect to a published port", 0, /Seed +Operations +Succeeded .*\n +1 +(\d+) +\1 /, {
  files: {
    "compose.yaml": `services:
  one: { build: ., ports: ["127.0.0.1:7001:7000"] }
  two: { build: ., ports: ["7002:7000"], environment: ["LEADER=http://localhost:7001"] }`,
  },
});

for (const [kind, flags] of [
  ["guest", POWER],
  ["Linux program", `${POWER} --set linuxPrograms=kv`],
]) {
  const service = (SYNCS) => ({ volumes: ["/var/lib/kv"], environment: { DATA: "/var/lib/kv/data", SYNCS } });
  test(`the volume of a ${kind} loses what is not synced`, 1, LOST, { service: service(""), flags });
  test(`the volume of a ${kind} keeps what is synced`, 0, /^VALID/m, { service: service("1"), flags });
}

const flags = `${CALM} --place processes`;
test("a process has the files of its image", 1, LOST, {
  dockerfile: `${renamed.dockerfile}\n${START} ["/start.sh"]`,
  flags,
});
test("the scope names what a process has at another path", 0, /Not tested.*\/etc\/kv/, { ...mounted, flags });

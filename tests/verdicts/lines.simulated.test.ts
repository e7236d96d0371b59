/** The lines behind the calls of Python and Go programs, and of applications that are installed as packages. */
import { basename } from "node:path";
import { expect, it } from "vitest";
import { buildGo } from "../../src/project/testing/languages.ts";
import { type Project, projectsOf } from "./testing/cases.ts";

const open = projectsOf("lines", { sharesGo: false });
const RACE = {
  args: "run --plan race.yaml --system ./system.mjs --shrink-budget 0",
  code: 1,
  anomaly: "no increment is lost: wrong final state",
};

interface Message {
  readonly from: string;
  readonly to: string;
  readonly decoded?: { readonly role: string; readonly operation: string; readonly isRoutine?: boolean };
  readonly site?: { readonly file: string; readonly line: number };
  readonly serves?: unknown;
}

/** A project whose counter is an installed package. */
function installed(): Project {
  const project = open();
  return project.write("site-packages/shop/__main__.py", project.read("tasks.py"));
}

it.each([
  ["threaded.py", "/usr/bin/python3 threaded.py", open],
  ["tasks.py", "/usr/bin/python3 tasks.py", open],
  ["site-packages/shop/__main__.py", "/usr/bin/python3 -m shop", installed],
])("each call to Redis has its line of %s, and the account shows no poll", async (file, COMMAND, make) => {
  const project = make();
  const prints = [new RegExp(`increment.*SET count 1 .*${basename(file)}:`)];
  await project.check({ ...RACE, env: { COMMAND }, prints, omits: ["EXISTS"] });

  const requests = project
    .readJsonLines<Message>("store/latest/messages.jsonl")
    .filter(({ decoded }) => decoded?.role === "request");
  const sites = requests
    .filter(({ from, to, decoded }) => to === "cache-1" && from !== "clients" && !decoded.isRoutine)
    .map(({ decoded, site }) => `${decoded.operation.toLowerCase()} ${site?.file}:${site?.line}`);
  const source = project.read(file).split("\n");
  const lineOf = (call: string): number => source.findIndex((line) => line.includes(`cache.${call}(`)) + 1;
  expect(new Set(sites)).toEqual(
    new Set(["exists", "get", "set"].map((call) => `${call} ${file}:${lineOf(call)}`)),
  );

  // Each call of a handler serves a request, and no poll does.
  for (const { decoded, serves = null } of requests.filter(({ from, site }) => from === "api-1" && site))
    expect(serves === null, decoded.operation).toBe(decoded.operation === "EXISTS");
});

it("shows a background call under the name of its node, and a handler's under that of its operation", () => {
  const project = open();
  buildGo(project.path(), "service");
  return project.check({
    ...RACE,
    env: { COMMAND: "./service" },
    prints: [/increment +INCR count +main\.go/, /api-1 +DEL count +main\.go/],
  });
});

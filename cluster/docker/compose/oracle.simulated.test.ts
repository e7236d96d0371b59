/**
 * Compose itself as the oracle: a file must give the same services as what `docker-compose config` makes of it, in
 * which no variable, env file, short form or `extends` is left. DOCKER_COMPOSE names the program; `.ci/run` installs it.
 */
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { seededRandom } from "../../../core/runtime/random.ts";
import { composeLayout } from "./services.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-compose-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

const OVERRIDE = "compose.override.yaml";

function expectAsCompose(files: Record<string, string>, nodes?: string[]): void {
  fs.rmSync(join(home, OVERRIDE), { force: true });
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(join(home, name, ".."), { recursive: true });
    fs.writeFileSync(join(home, name), text);
  }
  const env = { OUTER: "outer" };
  const program = process.env.DOCKER_COMPOSE;
  const options = { cwd: home, env: { ...process.env, ...env }, stdio: "pipe" } as const;
  fs.writeFileSync(join(home, "normal.yaml"), execFileSync(program, ["config"], options));
  const [ours, theirs] = ["compose.yaml", "normal.yaml"].map((name) => {
    const override = name === "compose.yaml" && OVERRIDE in files ? join(home, OVERRIDE) : undefined;
    const layout = composeLayout({ file: join(home, name), override, nodes, env });
    for (const { settings, extraHosts } of [...layout.nodes, ...layout.helpers])
      for (const list of [settings.Env, extraHosts]) list.sort();
    // Compose writes out defaults that change nothing, such as `bind.create_host_path`.
    return { ...layout, unapplied: layout.unapplied.filter(({ isRoutine }) => !isRoutine) };
  });
  expect(ours).toEqual(theirs);
}

it("reads random env files and commands as Compose does", () => {
  const random = seededRandom(1);
  const pieces = [
    "a",
    " ",
    "#",
    " #",
    "=",
    ":",
    "é",
    "$$",
    "$OUTER ",
    "$DOT ",
    "$V3 ",
    "$ ",
    "%{UNSET:-d}",
    "\\n",
    "\\\\",
  ];
  const some = (more: string[]) =>
    Array.from({ length: random.below(6) }, () => random.pick([...pieces, ...more]))
      .join("")
      .replaceAll("%", "$");
  const line = (i: number) => {
    const name = random.pick([`V${i}=`, `export V${i}=`, `  V${i} = `, `V${i}: `, "# a\n\nOUTER\nUNSET\nW="]);
    const value = random.pick([
      () => `x${some(['"', "'"])}`,
      () => `"${some(['\\"', "\\$", "'", "\n", "\\t", "\\q"])}"${random.pick(["", " # a"])}`,
      () => `'${some(["\\'", '"', "\n"])}'`,
    ]);
    return `${name}${value()}${random.pick(["\n", "\r\n"])}`;
  };
  const word = () =>
    random.pick(["a", "b\\ c", "'d \\ e'", '"f \\" \\$$g"', "h'i'\"j\"", "''", "#k", "$$(l m)", "&& n"]);
  const commands = Array.from({ length: 40 }, (_, i) => `x ${Array.from({ length: i % 6 }, word).join(" ")}`);
  const services = commands.map((command, i) => [
    `s${i}`,
    { image: "x", command, env_file: i === 0 ? "a.env" : [] },
  ]);
  expectAsCompose(
    {
      ".env": "\uFEFFDOT=dot-$OUTER\n",
      "a.env": Array.from({ length: 400 }, (_, i) => line(i)).join(""),
      "compose.yaml": JSON.stringify({ services: Object.fromEntries(services) }),
    },
    services.map(([name]) => name),
  );
});

it("reads short forms, numbers and extends as Compose does", () => {
  expectAsCompose(
    {
      "first.env": "A=1\nGONE=1\n",
      "raw.env": 'RAW="$A" # b\n',
      "secret.txt": "hello\n",
      "base/base.env": "B=$A$BIG\n",
      "base/db.conf": "",
      "base/base.yaml": `services:
        base: { image: db, build: ., env_file: base.env, environment: [C=1, D=1], command: [a], cap_add: [A],
                volumes: ["./db.conf:/etc/db.conf:ro", "./gone:/data"] }`,
      "compose.yaml": `
services:
  db:
    extends: { file: base/base.yaml, service: base }
    environment: { D: 2, BIG: 12345678901234567890, OCTAL: 010, SPACED: 1_000, WORD: yes, GONE: null, OUTER: null }
    command: b
    cap_add: [B]
    volumes: ["data:/data", { type: tmpfs, target: /tmp, tmpfs: { size: 1.5GiB, mode: 01777 } }]
    ports: ["8000-8002:9000-9002", "53:53/udp", "[::1]:1:2"]
    secrets: [file, { source: variable, target: other, mode: 0440, uid: "7" }]
    configs: [text]
    deploy: { replicas: 2, resources: { limits: { memory: 256M, cpus: "0.5", pids: 9 } } }
    stop_grace_period: 1m1.5s
  api:
    image: api
    links: ["db:database"]
    env_file: [first.env, { path: raw.env, format: raw }, { path: missing.env, required: false }]
    environment: [GONE]
    extra_hosts: { far: 10.0.0.1 }
    sysctls: [net.core.somaxconn=9, kernel.shmmax=9]
volumes: { data: }
secrets: { file: { file: secret.txt }, variable: { environment: OUTER } }
configs: { text: { content: "a $OUTER" } }`,
    },
    ["db", "api"],
  );
});

it("merges every pair of a key's forms as Compose does", () => {
  const forms = {
    extra_hosts: [["a=10.0.0.1"], ["a:10.0.0.2"], { a: "10.0.0.3" }, { a: ["10.0.0.4", "10.0.0.5"] }],
    environment: [["A=1", "B=1"], { A: 2, C: 2 }],
    sysctls: [["kernel.shmmax=1", "kernel.shmall=1"], { "kernel.shmmax": 2 }],
    depends_on: [["db"], { db: { condition: "service_completed_successfully" } }],
    networks: [["default"], { default: { aliases: ["other"] } }],
    build: [".", { dockerfile: "Other", args: ["A=1"] }, { context: ".", args: { B: 2 } }],
    tmpfs: ["/a", ["/b"]],
    ulimits: [{ nofile: 1, nproc: 1 }, { nofile: { soft: 2, hard: 3 } }],
    volumes: [["data:/a:nocopy"], [{ type: "volume", source: "data", target: "/a" }], ["data:/b"]],
  };
  const pairs = Object.entries(forms).flatMap(([key, all]) =>
    all.flatMap((below) => all.flatMap((above) => (below === above ? [] : { key, below, above }))),
  );
  const names = pairs.map(({ key }, i) => `${key}-${i + 10}`);
  const services = (side: "below" | "above") => ({
    db: { image: "x" },
    ...Object.fromEntries(pairs.map((pair, i) => [names[i], { image: "x", [pair.key]: pair[side] }])),
  });
  const files = {
    "compose.yaml": JSON.stringify({ services: services("below"), volumes: { data: {} } }),
    [OVERRIDE]: JSON.stringify({ services: services("above") }),
  };
  expectAsCompose(files, names);
});

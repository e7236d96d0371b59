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

function expectAsCompose(files: Record<string, string>, nodes?: string[]): void {
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(join(home, name, ".."), { recursive: true });
    fs.writeFileSync(join(home, name), text);
  }
  const env = { OUTER: "outer" };
  const program = process.env.DOCKER_COMPOSE;
  const options = { cwd: home, env: { ...process.env, ...env }, stdio: "pipe" } as const;
  fs.writeFileSync(join(home, "normal.yaml"), execFileSync(program, ["config"], options));
  const [ours, theirs] = ["compose.yaml", "normal.yaml"].map((name) => {
    const layout = composeLayout({ file: join(home, name), nodes, env });
    for (const { settings } of [...layout.nodes, ...layout.helpers]) settings.Env.sort();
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

/** Replicated stores as their authors lay them out: what `init` makes of them, and how they run in the simulator. */
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { CommandLine } from "../../cli/testing/command-line.ts";
import { type Folder, folder } from "../../project/testing/folder.ts";

const STORE = "tests/verdicts/testdata/own-store";
const MAIN = join(import.meta.dirname, "../../../dist/src/cli/main.js");
const CALM = "--faults none --duration 4s --rate 10 --seed 1 --shrink-budget 0";
const CONFIG = "faultline.config.mjs";

const commands = new CommandLine();
afterAll(() => commands.close());

const textOf = ({ home }: Folder, file: string): string => readFileSync(join(home, file), "utf8");

function edit(project: Folder, file: string, change: (text: string) => string): void {
  writeFileSync(join(project.home, file), change(textOf(project, file)));
}

/** Returns the flag for a changed copy of the definition. The warm process would not load the same file again. */
function variant(project: Folder, change: (text: string) => string): string {
  writeFileSync(join(project.home, "variant.mjs"), change(textOf(project, CONFIG)));
  return "--config variant.mjs ";
}

async function expectEnd(
  project: Folder,
  line: string,
  status: number,
  ...patterns: RegExp[]
): Promise<string> {
  const ended = await commands.run(line.split(" "), { cwd: project.home });
  const output = ended.out + ended.err;
  expect(ended.code, output).toBe(status);
  for (const pattern of patterns) expect(output).toMatch(pattern);
  return output;
}

const expectValid = (project: Folder, flags = ""): Promise<string> =>
  expectEnd(project, `run ${flags}${CALM}`, 0, /^VALID.*\n +Checked +linearizability/m);

describe("a definition by hand", () => {
  const project = folder(STORE);

  it("compose-simulated", () => expectValid(project, "--system composed "));

  it("port-per-node", () => expectValid(project, "--system laptop "));

  it("no-ports", async () => {
    const output = await expectEnd(project, `run --system portless ${CALM}`, 254, /add 410\d to its ports/);
    expect(output).not.toContain("add exposesLocalhost");
  });
});

describe("init", () => {
  const composed = folder(`${STORE}/project`);
  const unreadable = folder(`${STORE}/project`);
  const joining = folder("src/project/testdata/joining");
  const grpc = folder("src/project/testdata/grpc");
  const unlisted = folder(`${STORE}/project`);
  const built = folder(`${STORE}/project`);
  for (const project of [composed, unreadable, unlisted, built])
    edit(project, "package.json", (text) =>
      text.replace("{", '{ "devDependencies": { "faultline": "npm:@example/faultline" },'),
    );

  it("takes the services of a Compose file, and the requests of the README", async () => {
    // A DELETE has no value, so it leaves none.
    edit(composed, "server.mjs", (text) =>
      text.replace('(method === "PUT") store', '(method !== "GET") store'),
    );
    await expectEnd(
      composed,
      "init",
      0,
      /wrote suite\.yaml/,
      /wrote .*faultline\.yml/,
      /PUT \/kv\/<key> wrote/,
      /DELETE\s+\/kv\/<key>\s+deleted/,
    );
    await expectValid(composed);
    expect(composed.latest("history.jsonl")).toContain('"delete"');
    expect(JSON.parse(composed.latest("plan.json"))).toMatchObject({ nodes: 3, workload: "register" });
  });

  it("leaves two lines to fill in if it finds no routes, and nothing passes without them", async () => {
    rmSync(join(unreadable.home, "README.md"));
    edit(unreadable, "server.mjs", (text) => text.replace('"/kv/"', '"/zz/"'));
    await expectEnd(unreadable, "init", 0, /To do:\n.*FILL IN/);
    await expectEnd(unreadable, `run ${CALM}`, 254, /client could not be set up: .*lines marked FILL IN/);
    const filled = variant(unreadable, (text) =>
      text.replace(/fillIn\("\w+"\), \/\/ FILL IN.*as in: (.*)/g, "$1,").replaceAll("/kv/", "/zz/"),
    );
    await expectValid(unreadable, filled);
  });

  it("leaves the node to fill in too if the project has Raft but no commands, and nothing passes without it", async () => {
    for (const file of ["README.md", "docker-compose.yml"]) rmSync(join(unlisted.home, file));
    edit(unlisted, "server.mjs", (text) => `${text}\n// RequestVote, AppendEntries`);
    await expectEnd(unlisted, "init", 0, /To do:\n.*what a node runs/);
    for (const line of [`run ${CALM}`, "hunt --jobs 1"])
      await expectEnd(unlisted, line, 254, /cannot start a node yet; complete the lines marked FILL IN/);
  });

  it("says that it builds the project before it does", async () => {
    edit(built, "Dockerfile", (text) => `${text}\nRUN npm run build`);
    edit(built, "package.json", (text) =>
      JSON.stringify({ ...JSON.parse(text), scripts: { build: "exit 1" } }),
    );
    await expectEnd(
      built,
      "init",
      0,
      /^Building the project on this machine: npm run build\n.*the build failed/s,
    );
  });

  it("takes a script for each node, their order, and refusals that have the status 200", async () => {
    await expectEnd(joining, "init", 0, /at port 5001, 5002, 5003/, /POST \/set wrote/);
    await expectValid(joining);
    const atOnce = variant(joining, (text) => text.replace(/, startsAfter: \[.*?\]/g, ""));
    await expectEnd(joining, `run ${atOnce}${CALM}`, 254, /node n[23] .* ended at boot/);
  });

  it("takes the commands of a shell script, and a gRPC service", async () => {
    grpc.link("@grpc");
    await expectEnd(grpc, "init", 0, /Put and Get of registers\.v1\.Store/, /a read returned what/);
    await expectValid(grpc);
  });
});

describe("init with three start commands", () => {
  const manifest =
    '{ "scripts": { "start": "node register.cjs" }, "devDependencies": { "faultline": "npm:@example/faultline" } }';
  const README = "curl -X PUT localhost:7001/a -d '{\"value\":1}'\ncurl localhost:7001/a\n";
  const lines = [1, 2, 3].map(
    (id) => `PORT=700${id} ${id > 1 ? "LEADER=http://localhost:7001 " : ""}node register.cjs`,
  );
  const projectWith = (files: object, template = "src/project/testdata/images"): Folder => {
    const project = folder(template || undefined);
    for (const [path, text] of Object.entries({ "package.json": manifest, "README.md": README, ...files }))
      writeFileSync(join(project.home, path), text);
    return project;
  };

  const listed = projectWith({ Procfile: lines.map((line, i) => `kv${i}: ${line}\n`).join("") });
  it("init-procfile", async () => {
    await expectEnd(listed, "init", 0, /of the Procfile, at port 7001, 7002, 7003/);
    expect(textOf(listed, CONFIG)).not.toContain("protocol");
    await expectValid(listed);
  });

  const follower = { build: ".", environment: { LEADER: "http://kv1:7000" } };
  const scripted = projectWith({
    "start.sh": "#!/bin/sh\nexec node register.cjs\n",
    Dockerfile:
      'FROM node\nWORKDIR /app\nCOPY . .\nCOPY start.sh /\nRUN chmod +x /start.sh\nENTRYPOINT ["/start.sh"]',
    "compose.yaml": JSON.stringify({ services: { kv1: { build: "." }, kv2: follower } }),
    "compose.override.yaml": JSON.stringify({ services: { kv3: follower } }),
  });
  it("init-entrypoint", async () => {
    await expectEnd(scripted, "init", 0, /kv3 of compose.yaml with compose.override.yaml, at port 7000/);
    await expectValid(scripted);
  });

  const python = projectWith(
    {
      "package.json": '{ "devDependencies": { "faultline": "npm:@example/faultline" } }',
      "kv.py":
        'import socket, sys\nserver = socket.create_server(("127.0.0.1", int(sys.argv[1]) + 1))\nwhile True: server.accept()[0].close()',
    },
    "",
  );
  it("init-python, after both ways were named", async () => {
    expect(await expectEnd(python, "init", 254, /init application/, /Procfile.*init store/)).not.toContain(
      "postgres",
    );
    edit(python, "README.md", () =>
      [1, 2, 3].map((id) => `me@laptop:~/kv$ python3 kv.py 70${id}0\n`).join(""),
    );
    await expectEnd(python, "init", 0, /at port 7011, 7021, 7031/);
  });

  const onLoopback = (source: string): Folder =>
    projectWith(
      {
        "package.json": '{ "name": "ledger", "devDependencies": { "faultline": "npm:@example/faultline" } }',
        Procfile: [1, 2, 3].map((id) => `n${id}: python3 kv.py 700${id}\n`).join(""),
        "kv.py": source,
      },
      "",
    );
  const guarded = onLoopback(`import socket, sys
server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
server.setsockopt(socket.SOL_SOCKET, 29, 1)  # SO_TIMESTAMP
while True:
    client, (address, _) = server.accept()
    if address == "127.0.0.1" and client.recv(999): client.send(b"HTTP/1.1 404 Not Found\\r\\nContent-Length: 0\\r\\n\\r\\n")
    client.close()`);
  it("reaches a server that admits only loopback, and names the option that has no effect", async () => {
    await expectEnd(guarded, "init store", 0, /has opened 7001 \(HTTP\)/);
    const filled = variant(guarded, (text) => text.replace(/fillIn\("(write|read)"\)/g, "() => null"));
    const line = `run ${filled}${CALM} --workload none --verbose`;
    const { out } = await commands.run(line.split(" "), { cwd: guarded.home });
    expect(out.replace(/\s+/g, " ")).toMatch(/SO_TIMESTAMP.*--place processes/);
  });

  const failing = onLoopback("raise SystemExit(3)");
  it("names the project's system in a boot error", () =>
    expectEnd(failing, "init store", 0, /of system ledger/));

  const [asked, unasked] = [projectWith({}), projectWith({})];
  it("asks for them at a terminal", async () => {
    const input = ["perhaps", "y", ...lines, "", ""].join("\n");
    const options = { cwd: asked.home, input, env: { ...process.env, CI: "" }, encoding: "utf8" } as const;
    const output = execFileSync("script", ["-qec", `node ${MAIN} init`, "/dev/null"], options);
    expect(output).toMatch(/your commands, at port 7001, 7002, 7003/);
    await expectValid(asked);
  });

  it("names the other way without a terminal", () =>
    expectEnd(unasked, "init", 0, /taken for a service.*init store/));
});

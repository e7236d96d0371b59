/** Replicated stores as their authors lay them out: what `init` makes of them, and how they run in the simulator. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { CommandLine } from "../../cli/testing/command-line.ts";
import { type Folder, folder } from "../testing/folder.ts";

const STORE = "src/verdicts/testdata/own-store";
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
  expectEnd(project, `run ${flags}${CALM}`, 0, /^VALID.*linearizable/m);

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
      text.replace("{", '{ "devDependencies": { "faultline": "^0.4.0" },'),
    );

  it("takes the services of a Compose file, and the requests of the README", async () => {
    await expectEnd(
      composed,
      "init",
      0,
      /wrote suite\.yaml/,
      /wrote .*faultline\.yml/,
      /PUT \/kv\/<key> wrote/,
    );
    await expectValid(composed);
    expect(JSON.parse(composed.latest("plan.json"))).toMatchObject({ nodes: 3, workload: "register" });
  });

  it("leaves two lines to fill in if it finds no routes, and nothing passes without them", async () => {
    rmSync(join(unreadable.home, "README.md"));
    edit(unreadable, "server.mjs", (text) => text.replace('"/kv/"', '"/zz/"'));
    await expectEnd(unreadable, "init", 0, /To do:\n.*FILL IN/);
    await expectEnd(unreadable, `run ${CALM}`, 254, /complete the lines marked FILL IN/);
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

/** The definitions that `init` writes for stores also run as processes and in containers. */
import { beforeAll, describe, expect, it } from "vitest";
import { lacksDocker } from "../../../cluster/docker/abilities.ts";
import { connect } from "../../../cluster/docker/daemon/engine.ts";
import { helperImage } from "../../../cluster/docker/images/helper-image.ts";
import { commandLines } from "../../../tests/docs/testing/pages.ts";
import { CommandLine, NODE } from "../../cli/testing/command-line.ts";
import { type Folder, folder } from "../../project/testing/folder.ts";
import { PAGE, patch, shown, tutorialProject } from "../../project/testing/store-tutorial.ts";

const CALM = "--faults none --duration 4s --rate 10 --seed 1";
const INIT_MS = 120_000;
/** As for an ordinary user, whose nodes share the machine's network and cannot have an /etc/hosts. */
const WEAK = ["setpriv", "--inh-caps=-net_admin,-sys_admin", "--bounding-set=-net_admin,-sys_admin"];

async function expectValid({ home }: Folder, line: string, env = {}, before: string[] = []): Promise<void> {
  const commands = new CommandLine();
  const { code, out, err } = await commands.run(line.split(" "), {
    cwd: home,
    env,
    node: [...before, ...NODE],
  });
  await commands.close();
  expect([code, out], err).toEqual([0, expect.stringMatching(/^VALID.*\n +Checked +linearizability/m)]);
}

const asUser = process.getuid?.() === 0 ? WEAK : [];

describe("the tutorial's Compose file", () => {
  const project = tutorialProject();

  beforeAll(async () => {
    expect(await project.cli("init")).toMatchObject({ status: 0 });
    patch(project, "faultline.config.mjs", shown(/^diff store$/)[0]);
  }, INIT_MS);

  it("runs as processes", () => expectValid(project, `run --place processes ${CALM}`, {}, asUser));

  it.skipIf(lacksDocker() !== undefined)("runs in containers", async () => {
    const { RepoTags } = await helperImage(await connect(), undefined);
    await expectValid(project, commandLines(PAGE, /^sh store containers$/)[0], { NODE_IMAGE: RepoTags[0] });
  });
});

describe("nodes that join each other on localhost", () => {
  const project = folder("src/project/testdata/joining");

  beforeAll(async () => expect(await project.cli("init")).toMatchObject({ status: 0 }), INIT_MS);

  it("run as processes", () => expectValid(project, `run --place processes ${CALM}`, {}, asUser));

  it.skipIf(lacksDocker() !== undefined)("run in containers", () =>
    expectValid(project, `run --place docker ${CALM}`),
  );
});

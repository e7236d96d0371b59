/**
 * The program that runs a host's part of a run, as root. It serves the tester on its standard streams. When they close
 * or fall silent it ends all there is of the run; if it dies itself, its reaper does. Arguments: see `bootstrap.ts`.
 */
import { execFile } from "node:child_process";
import fs from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { noteOnHost } from "../../privileges.ts";
import { removeAbandoned } from "../../processes/namespaces.ts";
import { checkLaunch } from "../../processes/programs.ts";
import { Channel, PATIENCE } from "../../real/channel.ts";
import { environmentOf } from "../../real/host/mark.ts";
import { RunResources } from "../../real/host/resources.ts";
import { type HostCalls, SAYS, type TesterCalls } from "../protocol.ts";
import { receiverAt } from "../transfer.ts";
import { BroughtFiles } from "./brought-files.ts";
import { Discovery } from "./discovery.ts";
import { lock } from "./lock.ts";
import { serveNodes } from "./nodes.ts";
import { survey } from "./survey.ts";

/** Seconds that a tester may take to read its project or to check a history. */
const CHECKING = 600;
const OUTPUT_MS = 60_000;

noteOnHost();
const resources = new RunResources("cluster/processes/reaper", process.argv[2]);
const inbox = join(resources.directory, "files");
const files = new BroughtFiles(inbox);
process.chdir(resources.directory);
// Programs of nodes find the Node that was brought.
process.env.PATH += delimiter + dirname(process.execPath);
process.stdout.write(`${SAYS}agent\n`);

const channel = new Channel<TesterCalls>(process.stdin, process.stdout);
let unlock = (): void => {};
let discovery: Discovery | undefined;
let nodes: Awaited<ReturnType<typeof serveNodes>> | undefined;
let closed: Promise<void> | undefined;

function close(): Promise<void> {
  closed ??= (async () => {
    await nodes?.close().catch(() => undefined);
    await Promise.all([resources.close(), discovery?.close()]);
    unlock();
  })();
  return closed;
}

channel.serve<HostCalls>({
  ...receiverAt(inbox),
  survey,
  async claim(holder, udpPort) {
    const locked = await lock(holder);
    if ("holder" in locked) return locked.holder;
    unlock = locked.unlock;
    await removeAbandoned();
    discovery = await Discovery.open(resources.mark, udpPort);
    return undefined;
  },
  findPeers: (peers) => (discovery as Discovery).find(peers),
  missing: (paths) => paths.filter((path) => !fs.existsSync(path)),
  expect(entries) {
    channel.patience = PATIENCE;
    return files.expect(entries);
  },
  settle: () => files.settle(),
  check: ({ label, install }, launch, directory) => checkLaunch(label, install, launch, directory),
  async output([file = "", ...words]) {
    const options = { env: environmentOf(resources.mark), timeout: OUTPUT_MS };
    return (await promisify(execFile)(file, words, options)).stdout;
  },
  async build(layout) {
    await discovery?.close();
    if (layout.cwd !== undefined) process.chdir(layout.cwd);
    nodes = await serveNodes(channel, resources, layout, inbox);
    return nodes.directories;
  },
  rest() {
    channel.patience = CHECKING;
  },
  close,
});

void channel.lost.then(close).finally(() => process.exit());

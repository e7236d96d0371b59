/** Decides for `init` whether a project is a replicated store, a deployment of etcd or a service. In doubt it asks, or names both ways. */
import { UsageError } from "../../core/usage-error.ts";
import { type Application, applicationIn } from "./application/definition.ts";
import { isSource, type Tree, treeAt } from "./application/tree.ts";
import { UnreadableProject } from "./application/unreadable.ts";
import { etcdClusterIn } from "./etcd/cluster.ts";
import { ownEtcd } from "./etcd/definition.ts";
import { clusterOf, FEWEST_NODES, type FoundCluster, typedCommands } from "./replicated/commands.ts";
import { replicatedStore } from "./replicated/definition.ts";
import { clusterIn } from "./replicated/nodes.ts";
import { observedCluster, SingleServer } from "./replicated/script.ts";

export interface Terminal {
  say(line: string): void;
  /** Undefined if nobody is there to answer. */
  readonly ask: ((question: string) => Promise<string>) | undefined;
}

const AS_STORE = `write each node's start command into a file named Procfile, and run faultline init store:

${[1, 2, 3].map((id) => `  n${id}: ./server --id ${id} --peers localhost:7001,localhost:7002,localhost:7003`).join("\n")}`;
const AGAIN = "delete faultline.config.mjs, and run faultline init";

/** `kind` is what the user has said. Undefined if the folder has no project. Rejects with UsageError. */
export async function recognise(
  root: string,
  kind: "store" | "application" | undefined,
  terminal: Terminal,
): Promise<Application | undefined> {
  const tree = treeAt(root);
  const taken = tree.files.find((file) => /^faultline\.config\.[cm]?[jt]s$/.test(file));
  if (taken && kind) throw new UsageError(`init would overwrite ${taken}; move it away`);
  // With a definition in the folder, `init` refuses later, and must not run the project first.
  if (taken || kind === "application") return applicationIn(root);
  const cluster = clusterIn(tree, kind === "store");
  const withEtcd = await projectWithEtcd(tree, cluster, kind === "store");
  if (withEtcd !== undefined) return withEtcd;
  const isKnown = kind === "store" || Boolean(cluster?.nodes.length);
  const application = isKnown
    ? undefined
    : await applicationIn(root).catch((error: unknown) => {
        if (error instanceof UnreadableProject || (cluster && error instanceof UsageError)) return error;
        throw error;
      });
  // Where no service is found, a start script can only be meant for a store.
  const isStore = kind === "store" || (!isKnown && (application === undefined || !tree.files.some(isSource)));
  const isService = cluster === undefined && !(application instanceof Error) && application?.databases.length;
  const observed = isService ? undefined : await observedCluster(tree, cluster, isStore, terminal.say);
  if (observed && !(observed instanceof UsageError)) return replicatedStore(tree, observed, terminal.say);
  const listed = isStore && !isKnown ? clusterIn(tree, true) : cluster;
  if (listed?.nodes.length) return replicatedStore(tree, listed, terminal.say);
  if (observed && isStore && (!terminal.ask || kind === undefined)) {
    const lead = observed instanceof SingleServer ? "For a cluster," : "Correct that and run init again, or";
    throw new UsageError(`${observed.message}\n${lead} ${AS_STORE}`);
  }
  if (observed && kind === "store") terminal.say(observed.message.split("\n")[0] as string);
  if (kind === "store") return replicatedStore(tree, await askedCluster(tree, terminal), terminal.say);
  const isRead = !(application instanceof Error);
  // A server that keeps its state in a database is no store.
  if (cluster === undefined && isRead && application?.databases.length !== 0) return application;
  if (terminal.ask) return recognise(root, await askedKind(terminal.ask), terminal);
  if (cluster !== undefined)
    return unsure(
      await replicatedStore(tree, cluster, terminal.say),
      `it was taken for a replicated store. For a service, ${AGAIN} application`,
      `no start commands were found. To have them tried, write them into a Procfile, ${AGAIN} store`,
    );
  if (isRead)
    return (
      application &&
      unsure(
        application,
        `it was taken for a service, but has no database. For a replicated store, ${AGAIN} store`,
      )
    );
  throw new UsageError(
    `${(application as UnreadableProject).reason}\nIf it is a service, faultline init application prints a definition to fill in.\nIf it is a replicated store, ${AS_STORE}`,
  );
}

/** Undefined if no Compose file has etcd, or if the project's own store or service is what should be tested. */
async function projectWithEtcd(
  tree: Tree,
  cluster: FoundCluster | undefined,
  isStore: boolean,
): Promise<Application | undefined> {
  const etcd = etcdClusterIn(tree);
  if (etcd === undefined) return undefined;
  const hasCode = tree.files.some(isSource);
  // Members that are built from the project look like a store of its own.
  const isSame =
    !(etcd instanceof UsageError) &&
    cluster?.compose?.file === etcd.file &&
    etcd.members.some(({ name }) => cluster.compose?.nodes?.includes(name) ?? true);
  if (hasCode && cluster !== undefined && !isSame) return undefined;
  const application = isStore
    ? undefined
    : await applicationIn(tree.root).catch((error: unknown) => {
        if (!(error instanceof UnreadableProject)) throw error;
      });
  if (application) return isSame ? application : undefined;
  if (etcd instanceof UsageError) throw etcd;
  const doubts =
    hasCode && !isStore
      ? [`etcd itself is tested, and not your code. For a service, ${AGAIN} application`]
      : [];
  return unsure(ownEtcd(tree, etcd), ...doubts);
}

function unsure(application: Application, ...texts: string[]): Application {
  return { ...application, notes: [...application.notes, ...texts.map((text) => ["unsure", text] as const)] };
}

async function askedKind(ask: NonNullable<Terminal["ask"]>): Promise<"store" | "application"> {
  for (;;) {
    const answer = await ask("Is this a replicated store, whose nodes keep the data themselves? (y/n) ");
    if (/^(y|yes|n|no)$/i.test(answer)) return /^y/i.test(answer) ? "store" : "application";
  }
}

/** Rejects with UsageError if no command is given. */
async function askedCluster(tree: Tree, { say, ask }: Terminal): Promise<FoundCluster> {
  const answers: string[] = [];
  if (ask)
    say(
      "Type the command that starts each node on this machine, and then an empty line (two for fewer than three nodes).",
    );
  const next = async (): Promise<string | undefined> =>
    ask?.(answers.at(-1)?.endsWith("\\") ? "> " : `n${typedCommands(answers).length + 1}: `);
  // A pasted text may have empty lines between its commands.
  const isComplete = (): boolean =>
    answers.at(-1) === "" && (!answers.at(-2) || typedCommands(answers).length >= FEWEST_NODES);
  while (!isComplete()) answers.push((await next()) ?? "");
  const lines = typedCommands(answers);
  if (lines.length === 0)
    throw new UsageError(`init has found no commands that start the nodes; ${AS_STORE}`);
  return { ...clusterOf(tree, "your commands", lines, tree.text("README.md")), isTyped: true };
}

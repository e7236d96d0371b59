/** Divides what a start script has done on one machine among its servers, so that each becomes a node with a machine of its own. */
import { basename, relative, resolve } from "node:path";
import { join as shellLine } from "shlex";
import type { Program } from "../../../cluster/services/program.ts";
import { isInside } from "../../../cluster/services/start/project.ts";
import type { ScriptTrace, TracedCommand } from "../../../cluster/simulator/linux/script-trace.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import type { Note } from "../application/server.ts";
import { type FoundCluster, stemOf } from "./commands.ts";
import { addedTo, changesOf, commandOf, type Event, homesOf, removedBy, uses } from "./script-events.ts";
import { copiesOf, notesOnCopies } from "./script-secrets.ts";
import { isTaken, pipelineTo, ScriptValues } from "./script-values.ts";

const ONLY_AT_BOOT: Note = [
  "setup",
  "the script's requests are sent once, at the boot. A node that a fault restarts does not get them again",
];
const SHELL_REQUESTS: Note = [
  "unsure",
  "the script's shell talks to a server through /dev/tcp. The definition repeats none of these requests, and may have a copy of a response; use a program such as curl or nc for them",
];

/** `root` is the folder in which the script has run, and `source` is the text of the project's scripts. */
export function nodesIn(
  trace: ScriptTrace,
  root: string,
  source: string,
): Required<Pick<FoundCluster, "nodes" | "notes" | "gaps">> {
  const servers = serversAmong(trace.commands);
  const texts = servers.map(({ words }) => shellLine([...words]));
  const taken = trace.commands.filter((command) => isTaken(command, trace.events)).flatMap(pipelineTo);
  const values = new ScriptValues(trace.events, servers, root, source);
  const { events } = values;
  const commands = events.filter((event) => "words" in event);
  const position = (event: Event): number => events.indexOf(event);
  const steps = commands.filter((command) => !servers.includes(command));
  const requests = lastOfEach(
    steps.filter((step) => step.code === 0 && [...step.calls].some((each) => servers.includes(each))),
  );
  const preparations = events.filter((event) =>
    "path" in event
      ? event.text !== undefined
      : steps.includes(event) && event.code === 0 && changesOf(event).length > 0,
  );
  // A step that works on a response, such as one that picks a key from it, can only run where its request does.
  const late = new Set<Event>(requests);
  for (const event of preparations)
    if ([...late].some((each) => position(each) < position(event) && uses(event, each))) late.add(event);
  /** The preparations whose files these commands use, also through other preparations. */
  const neededBy = (users: readonly TracedCommand[]): Event[] => {
    const needed = new Set<Event>(users);
    for (const event of preparations.toReversed())
      if ([...needed].some((user) => position(user) > position(event) && uses(user, event)))
        needed.add(event);
    return preparations.filter((event) => needed.has(event) && !users.includes(event as TracedCommand));
  };
  // A request that a server's files depend on, such as a copy of the leader's data, is part of that server's start.
  // So are the requests that have led up to it.
  const ofServers = servers.map((server, i) => {
    const needed = neededBy([server]);
    const last = requests.findLast((request) => needed.includes(request));
    const start = position(servers[i - 1] ?? server);
    const leading = requests.filter(
      (request) => last && position(request) > start && position(request) < position(last),
    );
    return [...needed, ...leading, ...neededBy(leading)];
  });
  const setups = hostsOf(
    requests.filter((request) => !ofServers.flat().includes(request)),
    servers,
  ).map((own, i) => {
    // A node repeats a request of another node if it needs the file with the response.
    const needed = neededBy(own).filter((event) => !ofServers[i]?.includes(event));
    return commands.filter((step) => own.includes(step) || (late.has(step) && needed.includes(step)));
  });
  const needs = setups.map((own, i) => [...(ofServers[i] ?? []), ...neededBy(own)]);
  // A server may first use a file long after its start, so what no server has used goes to all that start later.
  const unclaimed = preparations.filter(
    (event) => "words" in event && !needs.flat().includes(event) && !late.has(event),
  );
  const removals = steps.filter(({ words }) => basename(words[0] ?? "") === "rm" && words.length > 1);
  const owns = servers.map((server, i) => {
    const spare = unclaimed.filter((event) => position(event) < position(server)) as TracedCommand[];
    return [...(needs[i] ?? []), ...spare, ...neededBy(spare)];
  });
  // A random command has another result at each repetition. That matters if several nodes need the result, or if the
  // definition has a copy of something that was made from it.
  const kept = [...new Set([...servers, ...owns.flat(), ...setups.flat()])];
  const origins = steps.filter((step) => taken.includes(step) && !late.has(step));
  const behindCopies = [...origins, ...neededBy(origins)];
  const isShared = (step: TracedCommand, lists: readonly Event[][]): boolean =>
    behindCopies.includes(step) || lists.filter((list) => list.includes(step)).length > 1;
  const generators = steps.filter(
    (step) => step.isRandom && kept.includes(step) && !requests.includes(step) && isShared(step, owns),
  );
  const copied = generators.filter((step) => step.results && !late.has(step));
  const uncopied = generators.filter((step) => !copied.includes(step) && isShared(step, needs));
  const nodes = servers.map((server, i) => {
    const own = new Set(owns[i]);
    const called = requests.filter((request) => own.has(request)).flatMap(({ calls }) => [...calls]);
    const awaited = servers.findLastIndex(
      (other, j) => isUpAt(other, server.startedAt) || (j < i && called.includes(other)),
    );
    const early = removals.filter((removal) => position(removal) < position(server));
    const env = Object.fromEntries(addedTo(trace.env ?? {}, server.env));
    const all = events
      .filter((each) => own.has(each) || early.includes(each as TracedCommand))
      .flatMap((event) =>
        "words" in event && copied.includes(event) ? copiesOf(event, server, root) : event,
      );
    const program: Program = {
      ...preparationOf(all, server, root),
      command: commandOf({ ...server, input: "" }, server, root),
      ...(server.code === 0 && { daemonizes: true }),
      env,
      setup: (setups[i] ?? []).map((step) => commandOf(step, server, root)),
      ...(awaited >= 0 && { startsAfter: [`n${awaited + 1}`] }),
    };
    return {
      text: texts[i] as string,
      ports: [...new Set(portsOf(server).map(({ port }) => port))],
      program,
    };
  });
  const stale = values.account(kept);
  const lost = events.flatMap((event): Note[] =>
    "path" in event && event.isTooLarge && kept.some((user) => uses(user, event))
      ? [
          [
            "to do",
            `the script writes ${relative(root, event.path)}, which is too large to be copied into the definition; make that file in the project`,
          ],
        ]
      : [],
  );
  const once = setups.flat().length > 0 ? [ONLY_AT_BOOT] : [];
  const unseen = trace.hasShellRequests ? [SHELL_REQUESTS] : [];
  const unshared = notesOnCopies(copied, uncopied, root);
  return {
    nodes,
    notes: [...unfinished(steps), ...once, ...unseen, ...unshared, ...lost, ...stale.notes],
    gaps: stale.gaps,
  };
}

/** The last command that has listened at each address, and those like them that have failed before they could. */
export function serversAmong(commands: readonly TracedCommand[]): TracedCommand[] {
  const listeners = new Set(
    new Map(
      commands.flatMap((command) => [...command.ports.keys()].map((address) => [address, command])),
    ).values(),
  );
  const stem = ({ words: [program = "", ...rest] }: TracedCommand): string =>
    stemOf([basename(program), ...rest].join(" "));
  const stems = [...listeners].map(stem);
  // The program of a server may be its client too, and a loop may repeat that client until it succeeds.
  const failed = lastOfEach(commands).filter(
    (command) =>
      command.code && command.ports.size + command.calls.size === 0 && stems.includes(stem(command)),
  );
  const order = ({ lineage }: TracedCommand): string =>
    lineage.map((id) => String(id).padStart(8, "0")).join("");
  return commands
    .filter((command) => listeners.has(command) || failed.includes(command))
    .sort((a, b) => (order(a) < order(b) ? -1 : 1));
}

function portsOf({ ports }: TracedCommand): { readonly port: number; readonly openedAt: Nanos }[] {
  return [...ports.values()].sort((a, b) => a.port - b.port);
}

/** Whether the script has waited for the server, and has not merely started something else a moment later. */
function isUpAt(server: TracedCommand, time: Nanos): boolean {
  return (portsOf(server)[0]?.openedAt ?? Infinity) < time - SECOND / 4;
}

/** A loop may repeat a command until it succeeds. */
function lastOfEach(commands: readonly TracedCommand[]): TracedCommand[] {
  const keys = commands.map(({ words, input, cwd, env }) => JSON.stringify([words, input, cwd, env]));
  return commands.filter((_, i) => keys.lastIndexOf(keys[i] as string) === i);
}

/** For each server, the requests that its node sends. Nodes send theirs in turn, so the order stays where it can. */
function hostsOf(requests: readonly TracedCommand[], servers: readonly TracedCommand[]): TracedCommand[][] {
  const hosts = servers.map((): TracedCommand[] => []);
  let latest = 0;
  for (const request of requests) {
    const homes = homesOf(request, servers);
    const local = servers.findIndex((server) => request.calls.has(server) && homes.includes(server));
    latest = Math.max(latest, local);
    hosts[local < 0 ? latest : local]?.push(request);
  }
  return hosts;
}

/** Texts become `files`, unless a command has to run first. What the script removes of the project at its start is hidden. */
function preparationOf(
  events: readonly Event[],
  server: TracedCommand,
  root: string,
): Pick<Program, "hides" | "files" | "init"> {
  const [hides, files, init] = [new Set<string>(), new Map<string, string>(), [] as string[][]];
  const replayed: Event[] = [];
  const shown = (path: string): string => (isInside(root, path) ? relative(root, path) : path);
  const isTouched = (path: string): boolean =>
    replayed.some(
      (event) =>
        changesOf(event).some((each) => isInside(each, path)) || ("reads" in event && event.reads.has(path)),
    );
  for (const event of events) {
    if ("path" in event) {
      const { path, offset, text = "", isBase64 } = event;
      if (offset === 0 && !isBase64 && isInside(root, path) && !isTouched(path)) files.set(shown(path), text);
      else {
        const sink = `${offset > 0 ? ">>" : ">"}"$0"`;
        init.push(["sh", "-c", `printf %s "$1" ${isBase64 ? "| base64 -d " : ""}${sink}`, shown(path), text]);
        replayed.push(event);
      }
    } else if (basename(event.words[0] ?? "") === "rm") {
      const paths = removedBy(event).filter((path) => !isInside(path, root));
      const isOld = (path: string): boolean =>
        isInside(root, path) &&
        !isTouched(path) &&
        ![...files.keys()].some((file) => isInside(path, resolve(root, file)));
      for (const path of paths.filter(isOld)) hides.add(shown(path));
      if (!paths.every(isOld)) init.push(["rm", "-rf", ...paths.filter((path) => !isOld(path)).map(shown)]);
    } else if (
      /^(mkdir|mktemp)$/.test(basename(event.words[0] ?? "")) &&
      !event.words.some((word) => /^-p?m/.test(word))
    ) {
      // The name of a temporary file would differ at the next run.
      const folders = [...event.folders].filter(
        (folder, i, all) => !all.slice(i + 1).some((each) => isInside(folder, each)),
      );
      if (folders.length > 0) init.push(["mkdir", "-p", ...folders.map(shown)]);
    } else {
      init.push(commandOf(event, server, root));
      replayed.push(event);
    }
  }
  return { hides: [...hides], files: Object.fromEntries(files), init };
}

/** The requests that never succeeded, such as one to join the cluster, and the servers without a TCP port. */
function unfinished(steps: readonly TracedCommand[]): Note[] {
  return lastOfEach(
    steps.filter(({ calls, sockets, code }) => calls.size > 0 || (sockets.size > 0 && code === undefined)),
  )
    .filter(({ code }) => code !== 0)
    .map(({ words, code }) => [
      "unsure",
      code
        ? `${shellLine([...words])} failed in the simulator, and was left out; if the cluster needs it, add it to a node's setup`
        : `${shellLine([...words])} did not end in the simulator, and was left out; if a node needs it to keep running, replace that node's command with commands, a list of both commands`,
    ]);
}

/** Recognises a cluster: services that repeat in a Compose file, a command for each node, or Raft in the source. */
import { basename, join, posix, relative } from "node:path";
import { imageOf } from "../../../cluster/docker/compose/container.ts";
import { overrideOf, readMerged } from "../../../cluster/docker/compose/file.ts";
import { portsOfService } from "../../../cluster/docker/compose/programs.ts";
import { composeLayout } from "../../../cluster/docker/compose/services.ts";
import { buildStepsOf } from "../../../cluster/docker/dockerfile/image.ts";
import { packageAt } from "../../../cluster/services/start/packages.ts";
import { quoted } from "../../../cluster/shell.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { type Part, partOf } from "../../../workloads/openapi/parts.ts";
import { codeIn, isSource, type Tree } from "../application/tree.ts";
import {
  buildFor,
  commandOf,
  type FoundCluster,
  groups,
  inLines,
  inScripts,
  scriptsIn,
  withoutNumbers,
} from "./commands.ts";
import { inProcfile } from "./procfile.ts";

const COMPOSE_FILE = /(^|\/)(docker-)?compose([.-][\w.-]+)?\.ya?ml$/;

/** Undefined if the project shows no cluster. `isStore` is true if its user has said that it is one. */
export function clusterIn(tree: Tree, isStore = false): FoundCluster | undefined {
  const [composed] = tree.files
    .filter((file) => COMPOSE_FILE.test(file) && !file.includes(".override."))
    .flatMap((file) => inCompose(tree, file) ?? []);
  const found = inProcfile(tree, isStore) ?? composed ?? inScripts(tree, false) ?? inLines(tree, false);
  if (found !== undefined || !(isStore || hasRaft(tree))) return found;
  // Elsewhere, commands without ports are more likely steps or workers.
  return inScripts(tree, true) ?? inLines(tree, true) ?? withoutCommands(tree);
}

/** Whether the source names both of Raft's requests, or imports a library of that name. */
function hasRaft(tree: Tree): boolean {
  const code = codeIn(tree, tree.files.filter(isSource));
  const hasRequests = /append[_-]?entr(y|ies)/i.test(code) && /request[_-]?vote|vote[_-]?request/i.test(code);
  return hasRequests || /^\s*(import )?(\w+ )?"[\w.-]+\.\w+\/[\w./-]*\braft(\/v\d+)?"$/m.test(code);
}

function withoutCommands(tree: Tree): FoundCluster {
  const main = tree.files.includes("package.json") ? packageAt(tree.root).manifest.main : undefined;
  return {
    source: "the source has Raft, so it is taken for a replicated store",
    nodes: [],
    build: buildFor(tree, [main, ...scriptsIn(tree).values()].join(" ")),
  };
}

function inCompose(tree: Tree, file: string): FoundCluster | undefined {
  const path = join(tree.root, file);
  const override = overrideOf(path);
  const second = override && posix.join(posix.dirname(file), basename(override));
  const document =
    unlessThrown(() => readMerged(path, override)) ?? unlessThrown(() => readMerged(path, undefined));
  const services = new Map(
    Object.entries(partOf(partOf(document).services)).map(([name, each]) => [name, partOf(each)]),
  );
  const originOf = ({ build, image, volumes }: Part): string | undefined => {
    const source =
      build ?? [...services.values()].find((other) => other.build && image && other.image === image)?.build;
    const {
      context = ".",
      dockerfile = "Dockerfile",
      target,
    } = typeof source === "string" ? ({ context: source } as Part) : partOf(source);
    if (source !== undefined) return JSON.stringify([posix.join(String(context), "."), dockerfile, target]);
    return /"\.\.?\/?:/.test(JSON.stringify(volumes ?? [])) ? String(image) : undefined;
  };
  const built = groups([...services.keys()], (name) => originOf(services.get(name) as Part));
  const names = built
    .flatMap((group) => [...groups(group, withoutNumbers), group])
    .find((group) => arePeers(group, services));
  if (names === undefined) return undefined;
  // What is wrong with the file is reported when the nodes are started.
  const layout = unlessThrown(() => composeLayout({ file: path, override, nodes: names }));
  const images = unlessThrown(() => layout?.nodes.map((service) => imageOf(service, layout))) ?? [];
  const steps = images.slice(0, 1).flatMap(buildStepsOf);
  const lines = steps.map(({ line, folder = "" }) =>
    relative(tree.root, folder) === "" ? line : `(cd ${quoted([relative(tree.root, folder)])} && ${line})`,
  );
  const copied = images
    .slice(0, 1)
    .flatMap(({ origins, skipped, command }) => [
      ...Array.from(origins.values(), (local) => relative(tree.root, local)),
      ...skipped.flatMap(({ why, text }) => (why === "missing" ? text : [])),
      ...command,
    ]);
  return {
    source: `${names.join(", ")} of ${file}${second ? ` with ${second}` : ""}`,
    nodes: names.map((name, i) => {
      const [service, image] = [layout?.nodes[i], images[i]];
      return {
        text: JSON.stringify([services.get(name), image?.env]),
        ports: service && image ? portsOfService(service, image) : [],
      };
    }),
    compose: {
      file,
      ...(second && { override: second }),
      ...(names.length < services.size && { nodes: names }),
    },
    build: lines.length > 0 ? commandOf(lines.join(" && ")) : buildFor(tree, copied.join(" ")),
  };
}

/** An API and its worker are built alike too, and so are the replicas of a service that keeps its state in a database. */
function arePeers(names: readonly string[], services: ReadonlyMap<string, Part>): boolean {
  const knows = (name: string, other: string): boolean => {
    const [{ environment, command, entrypoint }, { container_name: container, hostname }] = [name, other].map(
      (each) => services.get(each),
    ) as [Part, Part];
    const words = JSON.stringify([environment, command, entrypoint]).split(/[^\w-]/);
    return name !== other && [other, container, hostname].some((host) => words.includes(host as string));
  };
  const others = [...services.keys()].filter((name) => !names.includes(name));
  const needs = (name: string, other: string): boolean =>
    JSON.stringify(services.get(name)?.depends_on ?? []).includes(JSON.stringify(other));
  const usesOthers = names.some((name) => others.some((other) => knows(name, other) || needs(name, other)));
  const knowing = names.filter((name) => names.some((other) => knows(name, other)));
  if (new Set(names.map(withoutNumbers)).size === 1)
    return knowing.length > 0 || (names.length > 2 && !usesOthers);
  const programs = names.map((name) => [services.get(name)?.command ?? []].flat().join(" ").split(" -")[0]);
  const isAlike = new Set(programs.map((text = "") => withoutNumbers(text))).size === 1;
  return names.length > 2 && isAlike && !usesOthers && knowing.length >= names.length - 1;
}

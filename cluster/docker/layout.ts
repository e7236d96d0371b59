/** From a system's `image` or `compose` to its services. Nothing is asked of the daemon. */
import fs from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { unlessThrown } from "../../core/attempt.ts";
import type { NodeId } from "../../core/history/op.ts";
import { hostNames, nodesOf } from "../../core/plan/services.ts";
import { type Plan, parse } from "../../core/plan.ts";
import { completePlan, optionsOf } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { launchOf, type MemberSpec } from "../services/launch.ts";
import { hasOwnPorts } from "../services/layout.ts";
import { servicesOf } from "../services/services.ts";
import { hiddenIn } from "../services/start/stores.ts";
import { planOfNode } from "../services/versions.ts";
import { used } from "../used-files.ts";
import { composeLayout } from "./compose/services.ts";
import type { Configured, ContainerSystem, Image } from "./definition.ts";
import type { Host } from "./network/network.ts";
import type { Layout, Service } from "./service.ts";

const Existing = z
  .union([z.string(), z.instanceof(URL)], "expected a path or a URL")
  .transform((location) => used(typeof location === "string" ? resolve(location) : fileURLToPath(location)))
  .refine((path) => fs.existsSync(path), { error: ({ input }) => `${input} does not exist` });
const Absolute = z.string().startsWith("/", "expected an absolute path");

const ImageFields = z.strictObject({
  name: z.string().min(1).optional(),
  build: Existing.optional(),
  copy: z.record(Absolute, Existing, "expected files by absolute paths in the container").default({}),
  entrypoint: z.array(z.string()).optional(),
  dataDirectory: Absolute.optional(),
  workdir: Absolute.optional(),
  versionCommand: z.array(z.string()).min(1).optional(),
});

const ComposeFields = z.strictObject({
  file: Existing,
  override: Existing.optional(),
  nodes: z.array(z.string()).min(1).optional(),
  helpers: z.array(z.string()).optional(),
  env: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]).optional()).default({}),
});

/** Each node is the service that it would be if all ran its version. Throws UsageError. */
export function layoutOf(system: ContainerSystem, plan: Plan): Layout {
  if (system.services !== undefined) return layoutOfServices(system, plan);
  const uniform = uniformLayout(system, plan);
  const nodes = (upgraded: boolean): Service[] =>
    uniform.nodes.map((service, i) => {
      const own = planOfNode(system, plan, "docker", service.name, upgraded);
      return own === plan ? service : (uniformLayout(system, own).nodes[i] ?? service);
    });
  return { ...uniform, nodes: nodes(false), ...(plan.upgrade !== undefined && { upgraded: nodes(true) }) };
}

export function serviceOf({ nodes, upgraded }: Layout, node: NodeId, isUpgraded = false): Service {
  return ((isUpgraded && upgraded) || nodes).find(({ name }) => name === node) as Service;
}

/** Whether the system's nodes have a port each, as those of a project do that runs them all on one machine. */
export function isLaidOutLocally(system: ContainerSystem): boolean {
  const layoutAt = () =>
    servicesOf(system, completePlan({ nodes: 3, ...system.defaults }, system))[0]?.layout?.();
  return hasOwnPorts(unlessThrown(layoutAt) ?? new Map());
}

/** A node with addresses and a directory that stand in for the real ones. */
export function sampleSpec(plan: Plan, name: NodeId): MemberSpec {
  const cluster = nodesOf(plan).map((node, i) => ({ name: node, address: `10.214.0.${i + 11}` }));
  return { name, address: "10.214.0.11", directory: "/data", cluster, founding: true };
}

/** The commands of each node. One that has none runs its image's. */
export function commandsOfNodes(system: ContainerSystem, plan: Plan): (readonly (readonly string[])[])[] {
  return nodesOf(plan).map((node) => launchOf(system, plan, "docker", sampleSpec(plan, node)).commands);
}

function layoutOfServices(system: ContainerSystem, plan: Plan): Layout {
  const services = servicesOf(system, plan);
  const composed = services.filter(({ definition }) => definition.compose !== undefined);
  const sources = new Set(composed.map(({ definition }) => definition.compose));
  if (sources.size > 1)
    throw new UsageError(`system ${system.name} has services of several compose files; join them into one`);
  const [source] = sources;
  const named = new Map(composed.map(({ name, nodes }) => [name, nodes]));
  const what = `compose of system ${system.name}`;
  const layout = source === undefined ? undefined : composeLayout(parse(ComposeFields, source, what), named);
  const nodes = (upgraded: boolean): Service[] =>
    services.flatMap(({ label, definition, plan: own, nodes: names, layout: differing }) => {
      if (definition.compose !== undefined)
        return layout?.nodes.filter(({ name }) => names.includes(name)) ?? [];
      return names.map((name) => {
        const image = configured(
          definition.image,
          definition,
          planOfNode(definition, own, "docker", name, upgraded),
        );
        return {
          ...containerOf(image ?? projectImage(), label),
          name,
          hostname: name,
          aliases: [...hostNames(name), ...(differing?.().get(name)?.aliases ?? [])],
        };
      });
    });
  const upgraded = plan.upgrade !== undefined && { upgraded: nodes(true) };
  const { helpers = [], unapplied = [] } = layout ?? {};
  return { nodes: nodes(false), ...upgraded, helpers, unapplied, ports: [] };
}

/** An image with Node, and with the project at the path that it has on this machine. */
function projectImage(): Image {
  const here = process.cwd();
  const leftOut = [".git", ...hiddenIn(here)];
  const wantedIn = (folder: string): string[] =>
    fs.readdirSync(join(here, folder)).flatMap((name) => {
      const path = join(folder, name);
      if (leftOut.includes(path)) return [];
      return leftOut.some((each) => each.startsWith(`${path}/`)) ? wantedIn(path) : [path];
    });
  const entries = wantedIn("");
  return {
    copy: Object.fromEntries(entries.map((name) => [join(here, name), join(here, name)])),
    entrypoint: [],
  };
}

/** The layout if all nodes run the plan's version. Throws UsageError. */
export function uniformLayout(system: ContainerSystem, plan: Plan): Layout {
  const [image, compose] = [system.image, system.compose].map((given) => configured(given, system, plan));
  if (image !== undefined && compose !== undefined)
    throw new UsageError(`system ${system.name} has both image and compose: keep one`);
  if (compose === undefined) return imageLayout(system, plan, image ?? projectImage());
  const given = typeof compose === "string" || compose instanceof URL ? { file: compose } : compose;
  return composeLayout(parse(ComposeFields, given, `compose of system ${system.name}`));
}

function configured(given: Configured<unknown, unknown>, system: ContainerSystem, plan: Plan): unknown {
  return typeof given === "function" ? given(optionsOf(system, plan), plan) : given;
}

function imageLayout(system: ContainerSystem, plan: Plan, image: unknown): Layout {
  const container = containerOf(image, `system ${system.name}`);
  const layout = servicesOf(system, plan)[0]?.layout?.();
  const nodes = nodesOf(plan).map((node) => ({
    ...container,
    name: node,
    hostname: node,
    aliases: layout?.get(node)?.aliases ?? [],
  }));
  return { nodes, helpers: [], ports: [] };
}

function containerOf(image: unknown, label: string): Omit<Service, keyof Host> {
  const given = typeof image === "string" ? { name: image } : image;
  const fields = parse(ImageFields, given, `image of ${label}`);
  const { name, build, copy, entrypoint, dataDirectory, workdir, versionCommand } = fields;
  if (name !== undefined && build !== undefined)
    throw new UsageError(`image of ${label} has both name and build: keep one`);
  return {
    image: {
      name,
      versionCommand,
      build: build === undefined ? undefined : { context: build, dockerfile: "Dockerfile", args: {} },
    },
    copy,
    volumes: dataDirectory === undefined ? [] : [{ path: dataDirectory }],
    settings: { Entrypoint: entrypoint, WorkingDir: workdir },
  };
}

/** What a backend without containers leaves out of a compose file and its Dockerfiles, for the scope of a verdict. */
import type { Omission } from "../../../core/scope.ts";
import type { ImageFolder } from "../../services/image/tree.ts";
import { find } from "../../services/image/tree.ts";
import { baseImage, type Skipped } from "../dockerfile/image.ts";
import type { Layout, Service } from "../service.ts";
import { containerOf, imageOf, userOf } from "./container.ts";

/** The most important first. */
const REASONS = {
  missing: "not found, so the nodes lack it",
  foreign: "from outside the project, so the nodes lack it",
  moved: "moved, so an absolute path in a program's code or settings misses it",
  unknown: "not imitated without containers",
  build: "replaced by the project's own build",
  install: "replaced by what is installed on this machine",
  owned: "a node owns all its files, on one writable disk",
} as const satisfies Record<Skipped["why"] | "moved" | "owned", string>;

/** Images with only a system or a language. Any other may bring files, variables and an entry point of the application. */
const STOCK =
  /^(.*\/library\/|docker\.io\/)?(node|python|golang|rust|ruby|openjdk|eclipse-temurin|alpine|debian|ubuntu|busybox)([:@]|$)|\/distroless\//;

type Gap = readonly [why: keyof typeof REASONS, what: string];

/** Compose's names for the settings that only a container has. */
const SETTINGS = {
  "resource limits": /^(Memory|NanoCpus|Cpu|PidsLimit|ShmSize|Ulimits|OomScoreAdj)/,
  "capabilities and security options": /^(Cap|GroupAdd|SecurityOpt)/,
  sysctls: /^sysctls$/i,
  extra_hosts: /^extraHosts$/,
  healthcheck: /^healthcheck$/,
  stop_grace_period: /^StopTimeout$/,
  "emptying a tmpfs at a restart": /^Tmpfs$/,
};

/** `hasOwnRoot` is as for `programOfService`. Throws UsageError. */
export function omissionsOf(layout: Layout, hasOwnRoot: boolean): Omission[] {
  const gaps = [
    ...layout.nodes.flatMap((service) => gapsOf(service, layout, hasOwnRoot)),
    ...layout.helpers.map(({ hostname }): Gap => ["unknown", `the service ${hostname}`]),
  ];
  return Object.entries(REASONS).flatMap(([reason, why]) =>
    [...new Set(gaps.flatMap(([each, what]) => (each === reason ? what : [])))].map((what) => ({
      what,
      why,
      // These hold for nearly every image, so a terminal leaves them to the page.
      ...(["build", "install", "owned"].includes(reason)
        ? { isFixed: true }
        : { remedy: "Run with `--place docker`." }),
    })),
  );
}

function gapsOf(service: Service, layout: Layout, hasOwnRoot: boolean): Gap[] {
  const { settings, volumes, dependsOn = {}, readOnly = [] } = service;
  const image = imageOf(service, layout);
  const user = userOf(service, image);
  const given = Object.entries({ ...service, ...settings, ...settings.HostConfig }).flatMap(
    ([name, value]) =>
      (typeof value === "object" ? Object.keys(value ?? {}).length > 0 : value !== undefined) ? name : [],
  );
  const others = layout.nodes.flatMap((other) => (other === service ? [] : other.volumes));
  const shared = volumes.filter(
    ({ name }) => name !== undefined && others.some((each) => each.name === name),
  );
  const unknown = [
    ...shared.map(({ path }) => `sharing ${path} between nodes`),
    ...(user === undefined ? [] : [`the permissions of user ${user}`]),
    ...Object.values(dependsOn).flatMap((each) => (each === "service_started" ? [] : `waiting for ${each}`)),
    ...Object.entries(SETTINGS).flatMap(([what, rule]) =>
      given.some((name) => rule.test(name)) ? what : [],
    ),
  ];
  return [
    ...(image.base === "scratch"
      ? []
      : [[STOCK.test(image.base) ? "install" : "foreign", `the image ${image.base}`] as const]),
    ...image.skipped.map(({ why, text }): Gap => [why, text]),
    ...[
      ...readOnly.map((path) => `refusing writes to ${path}`),
      ...volumes.map(({ path }) => `refusing a rename into ${path} (EXDEV)`),
      ...(user === undefined && hasOwnRoot ? ["the id and the privileges of root"] : []),
    ].map((what): Gap => ["owned", what]),
    ...unknown.map((what): Gap => ["unknown", what]),
    ...(hasOwnRoot ? [] : addedTo(baseImage("").files, containerOf(service, image).files, "")).map(
      (path): Gap => ["moved", path],
    ),
  ];
}

/** The uppermost paths that `base` lacks. */
function addedTo(base: ImageFolder, folder: ImageFolder, at: string): string[] {
  return [...folder.entries()].flatMap(([name, entry]) => {
    const path = `${at}/${name}`;
    return entry.kind === "directory" && find(base, path).entry ? addedTo(base, entry, path) : path;
  });
}

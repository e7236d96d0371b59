import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it, vi } from "vitest";
import { contentsOf, find, sourceOf } from "../../services/image/tree.ts";
import { IN_IMAGE, ProgramFields } from "../../services/launch.ts";
import { stepsOf } from "../../services/start/job.ts";
import { inImage, jobOf } from "../../services/start/project.ts";
import { folderWith } from "../../services/start/testing/folder.ts";
import { buildStepsOf } from "../dockerfile/image.ts";
import { imageOf } from "./container.ts";
import { omissionsOf } from "./omissions.ts";
import { programOfService } from "./programs.ts";
import { composeLayout } from "./services.ts";

const services = {
  staged: {
    build: { context: ".", target: "slim" },
    container_name: "first",
    environment: { LOG: "/data/log", PREFIX: "/v1", URL: "http://go/app", STATE_DIR: "/var/state" },
    volumes: ["/data", "/app/wal", "./first.json:/app/settings.json"],
  },
  go: {
    build: { context: ".", dockerfile: "go.Dockerfile" },
    command: "--id 2",
    ports: ["1:81"],
    depends_on: ["staged"],
  },
  mounted: { image: "node", working_dir: "/src", volumes: [".:/src"], command: "node /src/kv.js" },
  fixed: { build: ".", volumes: ["/var/kv"] },
  nested: { build: "./server" },
  pulled: { image: "redis" },
  piecemeal: { build: "./lower" },
  odd: {
    build: ".",
    environment: { KV_MODE: null },
    volumes: ["v:/a", "v:/b", { target: "/app", volume: { nocopy: true } }],
  },
  limited: { build: "./server", user: "kv", mem_limit: "1g", volumes: ["all:/app/data"], scale: 2 },
};
const here = folderWith({
  "compose.yaml": { services },
  "package.json": {},
  "first.json": "one",
  "kv.js": "",
  "dist/main.js": "",
  "faultline-kv": "",
  "more.yaml":
    "services: { staged: { volumes: !override [/other], environment: { LOG: !reset null, PREFIX: /v2 } } }",
  Dockerfile: `ARG HOME_OF=/build
FROM node AS builder
ARG HOME_OF
WORKDIR $HOME_OF
COPY package*.json ./
COPY src ./src
RUN npm ci && \\
  # A comment within a line.
  npm run build
FROM node AS slim
WORKDIR /app
COPY --from=builder /build/dist ./
ENV KV_MODE fast
EXPOSE 80/tcp 53/udp
CMD ["node", "main.js"]
FROM slim
CMD node other.js`,
  "go.Dockerfile": `FROM golang AS build
WORKDIR /src
COPY . .
RUN CGO_ENABLED=0 go build -o /out/kv ./cmd/kv
FROM scratch
COPY --from=build /out/kv /usr/local/bin/
ENTRYPOINT ["kv"]`,
  "lower/package.json": {},
  "lower/dockerfile": `FROM node
WORKDIR /app
COPY package.json .
COPY ui ./ui
RUN npm run build > /app/log; rm -r src
RUN cd ui && npx tsc || rm -r .
CMD ["npm", "start"]`,
  "server/package.json": { scripts: { start: "tsc && node out ./a" } },
  "server/out.js": "",
  "server/Dockerfile":
    'FROM node\nWORKDIR /app\nCOPY . .\nENTRYPOINT ["/sbin/tini", "--"]\nCMD ["npm", "start"]',
});
const layout = composeLayout({ file: join(here, "compose.yaml") });
const serviceOf = (name: string) => layout.nodes[Object.keys(services).indexOf(name)];
const programOf = (name: string, hasOwnRoot = true) => programOfService(serviceOf(name), layout, hasOwnRoot);
const sourceIn = (name: string, path: string) => sourceOf(programOf(name)[IN_IMAGE].project.image, path);
vi.stubEnv("XDG_CACHE_HOME", folderWith({}));
afterAll(() => vi.unstubAllEnvs());
const buildOf = (name: string) => buildStepsOf(imageOf(serviceOf(name), layout)).map(({ line }) => line);

it("gives a process its image in a folder, and moves the paths of its variables there", () => {
  const program = programOf("staged", false);
  const { folder } = program[IN_IMAGE].project;
  expect(program.env).toMatchObject({
    LOG: `${folder}/data/log`,
    PREFIX: "/v1",
    URL: "http://go/app",
    STATE_DIR: `${folder}/var/state`,
  });
  expect(readFileSync(join(program[IN_IMAGE].cwd, "settings.json"), "utf8")).toBe("one");
});

it("follows the output of a stage back to the project", () => {
  expect(programOf("staged")).toMatchObject({
    command: ["node", "main.js"],
    env: { KV_MODE: "fast", LOG: "/data/log" },
    ports: [80],
    aliases: ["staged", "first"],
  });
  expect(sourceIn("staged", "/app/main.js")).toBe(join(here, "dist/main.js"));
  expect(buildOf("staged")).toEqual(["npm run build"]);
});

it("runs a compiler's output from the project, after the services that it depends on", () => {
  expect(programOf("go")).toMatchObject({
    command: ["kv", "--id", "2"],
    ports: [81],
    startsAfter: ["n1"],
  });
  expect(sourceIn("go", "/usr/local/bin/kv")).toBe(join(here, "faultline-kv"));
  expect(buildOf("go")).toEqual(["CGO_ENABLED=0 go build -o faultline-kv ./cmd/kv"]);
});

it("takes a project that is mounted, or lies in a subfolder", () => {
  expect(sourceIn("mounted", "/src/kv.js")).toBe(join(here, "kv.js"));
  const { command, [IN_IMAGE]: place } = programOf("nested");
  const launch = inImage(ProgramFields.parse({ commands: [command] }), { place: "simulated" }, place);
  expect(stepsOf(jobOf(launch, launch.commands[0]))).toMatchObject([{ command: ["node", "out", "./a"] }]);
});

it("names the settings that only a container has", () => {
  expect(omissionsOf({ ...layout, nodes: layout.nodes.slice(-2) }, true).map(({ what }) => what)).toEqual([
    "sharing /app/data between nodes",
    "the permissions of user kv",
    "resource limits",
    "the image node",
    "refusing a rename into /app/data (EXDEV)",
  ]);
});

it("unsets a variable, mounts a volume twice or empty, and writes the host name", () => {
  const {
    env,
    [IN_IMAGE]: {
      project: { image },
    },
  } = programOf("odd");
  expect([env.KV_MODE, find(image, "/b/x").path, find(image, "/app/main.js").entry]).toEqual([
    undefined,
    "/a/x",
    undefined,
  ]);
  expect(String(contentsOf(find(image, "/etc/hostname").entry))).toBe("odd\n");
});

it("merges an override, whose tags replace and remove", () => {
  const [{ volumes, settings }] = composeLayout({
    file: join(here, "compose.yaml"),
    override: join(here, "more.yaml"),
  }).nodes;
  expect(volumes).toMatchObject([{ path: "/other" }]);
  expect(settings.Env).toEqual(["PREFIX=/v2", "URL=http://go/app", "STATE_DIR=/var/state"]);
});

it("refuses a volume that processes would share, and an image from elsewhere", () => {
  expect(programOf("fixed").command).toEqual(["sh", "-c", "node other.js"]);
  expect(() => programOf("fixed", false)).toThrow(/volume at \/var\/kv, which all nodes would share/);
  expect(() => programOf("pulled")).toThrow(/image redis, which is not built from the project/);
});

it("finds the build steps of a dockerfile that copies single files, without the commands around them", () => {
  expect(buildStepsOf(imageOf(serviceOf("piecemeal"), layout))).toEqual([
    { line: "npm run build", folder: join(here, "lower") },
    { line: "npx tsc", folder: join(here, "lower/ui") },
  ]);
});

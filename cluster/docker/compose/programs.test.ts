import { join } from "node:path";
import { expect, it } from "vitest";
import { folderWith } from "../../services/start/testing/folder.ts";
import { buildStepsOf } from "./dockerfile.ts";
import { imageOf, programOfService } from "./programs.ts";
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
};
const here = folderWith({
  "compose.yaml": { services },
  "package.json": {},
  "first.json": "one",
  "kv.js": "",
  Dockerfile: `ARG HOME_OF=/build
FROM node AS builder
WORKDIR $HOME_OF
COPY package*.json ./
COPY src ./src
RUN npm ci && \\
  # A comment within a line.
  npm run build
FROM node AS slim
WORKDIR /app
COPY --from=builder /build/dist ./
ENV MODE fast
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
  "server/package.json": {},
  "server/Dockerfile": 'FROM node\nWORKDIR /app\nCOPY . .\nCMD ["npm", "start"]',
});
const layout = composeLayout({ file: join(here, "compose.yaml") });
const serviceOf = (name: string) => layout.nodes[Object.keys(services).indexOf(name)];
const programOf = (name: string, hasOwnRoot = false) =>
  programOfService(serviceOf(name), layout, hasOwnRoot, here);
const buildOf = (name: string) => buildStepsOf(imageOf(serviceOf(name), layout)).map(({ line }) => line);

it("follows the files of a stage back to the project, and moves volumes into the node's view of it", () => {
  expect(programOf("staged")).toMatchObject({
    command: ["node", "./dist/main.js"],
    env: {
      MODE: "fast",
      LOG: "./.volume-data/log",
      PREFIX: "/v1",
      URL: "http://go/app",
      STATE_DIR: "./.volume-var/state",
    },
    files: { ".volume-data/.keep": "", "wal/.keep": "", "settings.json": "one" },
    hides: ["wal"],
    ports: [80],
    aliases: ["staged", "first"],
  });
  expect(buildOf("staged")).toEqual(["npm run build"]);
});

it("runs a compiler's output from the project, after the services that it depends on", () => {
  expect(programOf("go")).toMatchObject({
    command: ["./faultline-kv", "--id", "2"],
    ports: [81],
    startsAfter: ["n1"],
  });
  expect(buildOf("go")).toEqual(["CGO_ENABLED=0 go build -o faultline-kv ./cmd/kv"]);
});

it("takes a project that is mounted, or lies in a subfolder", () => {
  expect(programOf("mounted").command).toEqual(["node", "./kv.js"]);
  expect(programOf("nested").command).toEqual(["sh", "-c", "cd 'server' && exec 'npm' 'start'"]);
});

it("refuses a volume that processes would share, and an image from elsewhere", () => {
  expect(programOf("fixed", true).command).toEqual(["sh", "-c", "node other.js"]);
  expect(() => programOf("fixed")).toThrow(/volume at \/var\/kv, which all nodes would share/);
  expect(() => programOf("pulled")).toThrow(/image redis, which is not built from the project/);
});

it("finds the build steps of a dockerfile that copies single files, without the commands around them", () => {
  expect(buildStepsOf(imageOf(serviceOf("piecemeal"), layout))).toEqual([
    { line: "npm run build", folder: join(here, "lower") },
    { line: "npx tsc", folder: join(here, "lower/ui") },
  ]);
});

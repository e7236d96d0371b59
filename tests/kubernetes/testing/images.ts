/** The cluster's images, made of this machine's programs and the current build. None has a shell. */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { type Entry, entriesOf, pack } from "../../../cluster/docker/daemon/archive.ts";
import { withLibraries } from "../../../cluster/docker/images/local.ts";
import { onPath, serverBundle } from "../../../cluster/installation.ts";

const SKELETON: readonly Entry[] = [
  { path: "/tmp", mode: 0o1777 },
  { path: "/etc/nsswitch.conf", mode: 0o644, content: Buffer.from("hosts: files dns\n") },
  // nft looks up the names of protocols here.
  { path: "/etc/protocols", mode: 0o644, content: Buffer.from("icmp 1\ntcp 6\nudp 17\nipv6-icmp 58\n") },
];

/** Each command is in /usr/bin. */
function programs(...names: readonly string[]): Entry[] {
  return withLibraries(new Map(names.map((name) => [`/usr/bin/${name}`, onPath(name) ?? name])));
}

/** An archive as `docker save` writes it, with the images `localhost/NAME:1`. */
export async function imageArchive(tools: string): Promise<Buffer> {
  const files: Entry[] = [];
  /** Adds a file to the archive, and returns its digest, which is also its name. */
  const add = (content: Buffer): string => {
    const digest = createHash("sha256").update(content).digest("hex");
    files.push({ path: `/${digest}`, mode: 0o644, content });
    return digest;
  };
  const layer = async (entries: readonly Entry[]): Promise<string> => add(await buffer(pack(entries)));
  const skeleton = await layer(SKELETON);
  const node = await layer(withLibraries(new Map([["/usr/bin/node", process.execPath]])));

  const image = (name: string, own: readonly string[], config: object): object => {
    const layers = [skeleton, ...own];
    const description = {
      os: "linux",
      architecture: process.arch === "x64" ? "amd64" : process.arch,
      config: { Env: ["PATH=/usr/bin"], ...config },
      rootfs: { type: "layers", diff_ids: layers.map((digest) => `sha256:${digest}`) },
    };
    const Config = add(Buffer.from(JSON.stringify(description)));
    return { RepoTags: [`localhost/${name}:1`], Config, Layers: layers };
  };
  const init = entriesOf(join(tools, "bin/tini-static"), "/pause");
  const manifest = [
    image("pause", [await layer([...init, ...programs("sleep")])], { Cmd: ["/pause", "sleep", "infinity"] }),
    image("etcd", [await layer(programs("etcd", "etcdctl"))], { Cmd: ["etcd"] }),
    image("raftkv", [node, await layer(entriesOf(serverBundle(), "/faultline-kv.mjs"))], {
      Entrypoint: ["node", "/faultline-kv.mjs"],
    }),
    image("faultline-agent", [node, await layer(programs("nft", "nsenter"))], { Cmd: ["node"] }),
  ];
  const index = { path: "/manifest.json", mode: 0o644, content: Buffer.from(JSON.stringify(manifest)) };
  return buffer(pack([...files, index]));
}

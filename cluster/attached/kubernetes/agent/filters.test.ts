import { expect, it, vi } from "vitest";
import { Filters } from "./filters.ts";

const pod = vi.hoisted(() => ({ script: "", files: {} as { [file: string]: string } }));
vi.mock("node:child_process", () => ({
  execFile(_: string, words: string[], done: (error: null, result: object) => void) {
    pod.script = words.at(-1) as string;
    done(null, { stdout: "" });
  },
}));
vi.mock("./processes.ts", () => ({ processesOf: () => [7] }));
vi.mock("../../../files.ts", () => ({ targetOf: (path: string) => path }));
vi.mock("../../../proc.ts", () => ({ readProc: (_: number, file: string) => pod.files[file] ?? "" }));

const rules = (isUnknownToPeers: boolean) => [{ id: 0, from: ["10.0.0.2"], to: [], isUnknownToPeers }];
const snmp = (opens: number) => `Tcp: RtoMin ActiveOpens\nTcp: 200 ${opens}\n`;

it("lets a pod reach no address until its peers know its own", async () => {
  const filters = new Filters();
  const dropsForAll = () => pod.script.split("\n").filter((line) => /output (?!ip).* drop$/.test(line));
  await filters.set("a", rules(true));
  expect(dropsForAll()).toEqual([expect.stringContaining("tcp"), expect.stringContaining("udp")]);
  await filters.set("a", rules(false));
  expect(dropsForAll()).toEqual([]);
});

it.each([
  [{ "net/snmp": snmp(0), "net/snmp6": "Udp6OutDatagrams  \t0\n" }, true, false],
  [{ "net/snmp": snmp(1) }, true, true],
  [{ "net/snmp6": "Udp6OutDatagrams  \t3\n" }, true, true],
  [{ "net/snmp": snmp(1) }, false, false],
])("tells whether the first rules of a replacement came late (%#)", async (files, isUnknown, isLate) => {
  pod.files = files;
  const filters = new Filters();
  expect(await filters.set("a", rules(isUnknown))).toMatchObject({ isLate });
  expect(await filters.set("a", rules(isUnknown))).toMatchObject({ isLate: false });
});

/** Compiles the supervisor of Linux programs into dist/supervisor, unless that is up to date. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import fs from "node:fs";
import { join, resolve } from "node:path";

const SOURCE = "cluster/simulator/linux/supervisor";
const TARGET = resolve("dist/supervisor");
const FLAGS =
  "-O2 -s -Wall -nostdlib -ffreestanding -fno-stack-protector -fno-strict-aliasing -fno-ident -Wl,--build-id=none";
const BINARIES = {
  "addon.node": "addon.c -fPIC -shared",
  "rewind.node": "rewind.c -fPIC -shared",
  keeper: "keeper.c -static -fno-pie -no-pie",
  "clock.so": "clock.c -fPIC -shared -T clock.ld -Wl,--hash-style=both,-soname=linux-vdso.so.1",
};

/** A failure is only a warning: everything else works without the supervisor. */
export function buildSupervisor(): void {
  if (process.platform !== "linux" || process.arch !== "x64") return;
  const hash = createHash("sha256").update(JSON.stringify([FLAGS, BINARIES]));
  for (const file of fs.readdirSync(SOURCE).sort())
    if (/\.(c|h|ld)$/.test(file)) hash.update(fs.readFileSync(join(SOURCE, file)));
  const [stamp, digest] = [join(TARGET, "source.sha256"), hash.digest("hex")];
  if (fs.existsSync(stamp) && fs.readFileSync(stamp, "utf8") === digest) return;
  fs.rmSync(TARGET, { recursive: true, force: true });
  fs.mkdirSync(TARGET, { recursive: true });
  for (const [name, own] of Object.entries(BINARIES)) {
    const args = [...`${FLAGS} ${own}`.split(" "), "-o", join(TARGET, name)];
    if (spawnSync(process.env.CC || "cc", args, { cwd: SOURCE, stdio: "inherit" }).status === 0) continue;
    fs.rmSync(TARGET, { recursive: true });
    console.warn(
      "Only Node programs can be simulated: the supervisor needs a C compiler (apt-get install gcc).",
    );
    return;
  }
  fs.writeFileSync(stamp, digest);
}

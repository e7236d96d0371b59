import { once } from "node:events";
import fs, { createReadStream, createWriteStream } from "node:fs";
import { appendFile, mkdir, open, opendir, readdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";

const failure = (error) => [error instanceof Error, error.code, error.syscall];
const callback = (name, ...given) => new Promise((resolve) => fs[name](...given, (...results) => resolve(results)));

console.log(await callback("writeFile", "c", "callback"), await callback("readFile", "c", "utf8"));
console.log(failure((await callback("open", "none"))[0]), await callback("exists", "c"));
const [, fd] = await callback("open", "c", "r+");
console.log(await callback("write", fd, "C"), await callback("read", fd, Buffer.alloc(3), 0, 3, null));
console.log(await promisify(fs.read)(fd, Buffer.alloc(2), 0, 2, 0), await promisify(fs.exists)("none"));
console.log((await callback("read", fd))[1], await callback("fsync", fd), await callback("close", fd));
try {
  fs.readFile(true, () => {});
} catch (error) {
  console.log(error.code);
}

await mkdir("d");
await writeFile("d/p.tmp", "one\n", { flush: true });
await appendFile("d/p.tmp", "two\n");
await rename("d/p.tmp", "d/p");
console.log(await readFile("d/p", "utf8"), await readdir("d"), (await stat("d")).isDirectory());
console.log(await readFile("none").catch(failure), await readFile("d/p", { signal: AbortSignal.abort() }).catch(failure));
await writeFile("d/chunks", Readable.from(["a", "b"]));
await writeFile("d/list", ["c", Buffer.from("d")]);
const names = [];
for await (const entry of await opendir("d")) names.push(entry.name + (await readFile(`d/${entry.name}`)));
console.log(names.sort());

const handle = await open("d/p", "a+");
console.log({ ...(await handle.write("three\n")) }, (await handle.read(Buffer.alloc(3), 0, 3, 4)).buffer);
await handle.sync();
await handle.truncate(12);
console.log((await handle.stat()).size);
await handle.close();
console.log(handle.fd, await handle.sync().catch((error) => error.code));
for await (const line of (await open("d/p")).readLines()) console.log(line);
const directory = await open("d");
await directory.sync();
await directory.close();

const out = createWriteStream("s", { flags: "a" });
const events = [];
for (const name of ["open", "ready", "finish", "close"]) out.on(name, () => events.push(name));
for (let i = 0; i < 3; i++) out.write(`line ${i}\n`);
await once(out.end(), "close");
console.log(events, out.bytesWritten, out instanceof fs.WriteStream);
await pipeline(createReadStream("s", { start: 2, end: 15, highWaterMark: 4 }), createWriteStream("t"));
console.log(await text(createReadStream("t")), failure((await once(createReadStream("none"), "error"))[0]));
for await (const line of createInterface({ input: createReadStream("s") })) console.log(line);
await rm("d", { recursive: true });
console.log(await readdir("."));

// A directory that is closed, or has been iterated, refuses further calls.
const [closed, iterated] = [await opendir("."), await opendir(".")];
await closed.close();
for await (const _ of iterated.entries()) break;
for (const each of [closed, iterated]) console.log(await each.close().catch(failure), await new Promise((done) => each.close((error) => done(error.code))));

/** Sends files to BuildKit in the protocol of its library fsutil: a list of all files, and the contents that it requests. */
import fs from "node:fs";
import { join } from "node:path";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";

/** The types of a `Packet`. */
const PACKET = { stat: 0, request: 1, data: 2, end: 3, error: 4 };
/** The bits of Go's `FileMode`, for those of Unix. */
const KINDS = [
  [fs.constants.S_IFDIR, 2 ** 31],
  [fs.constants.S_IFLNK, 2 ** 27],
  [fs.constants.S_IFIFO, 2 ** 25],
  [fs.constants.S_IFREG, 0],
] as const;
const SPECIAL_BITS = [
  [0o4000, 2 ** 23],
  [0o2000, 2 ** 22],
  [0o1000, 2 ** 20],
] as const;

export interface SentFile {
  /** Its path for the builder, with slashes. */
  readonly name: string;
  /** Its path on this machine. */
  readonly path: string;
}

/** In the order that the protocol demands: by the bytes of the names, and each folder just before its files. */
export function* filesIn(
  folder: string,
  isIgnored: (path: string) => boolean,
  prefix = "",
): Generator<SentFile> {
  const entries = fs.readdirSync(folder, { withFileTypes: true });
  for (const entry of entries.sort((a, b) => Buffer.compare(Buffer.from(a.name), Buffer.from(b.name)))) {
    const [name, path] = [prefix + entry.name, join(folder, entry.name)];
    if (isIgnored(path)) continue;
    yield { name, path };
    if (entry.isDirectory()) yield* filesIn(path, isIgnored, `${name}/`);
  }
}

/** The packets that answer one call of `DiffCopy`, whose own packets are `received`. */
export async function* syncPackets(
  files: Iterable<SentFile>,
  received: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const paths: string[] = [];
  for (const file of files) {
    const stat = statOf(file);
    if (stat === undefined) continue;
    paths.push(file.path);
    yield packet(PACKET.stat).tag(2, WireType.LengthDelimited).bytes(stat).finish();
  }
  yield packet(PACKET.stat).finish();
  for await (const message of received) {
    const { 1: type, 3: id = 0 } = numbersIn(message);
    if (type === PACKET.error) return;
    if (type === PACKET.end) return yield packet(PACKET.end).finish();
    const data = (): BinaryWriter => packet(PACKET.data).tag(3, WireType.Varint).uint32(id);
    for await (const piece of fs.createReadStream(paths[id] as string))
      yield data().tag(4, WireType.LengthDelimited).bytes(piece).finish();
    yield data().finish();
  }
}

function packet(type: number): BinaryWriter {
  return new BinaryWriter().tag(1, WireType.Varint).int32(type);
}

/** Undefined for a socket or a device. As with `docker build`, root owns every file. */
function statOf({ name, path }: SentFile): Uint8Array | undefined {
  const stats = fs.lstatSync(path, { bigint: true });
  const unix = Number(stats.mode);
  const kind = KINDS.find(([bits]) => (unix & fs.constants.S_IFMT) === bits)?.[1];
  if (kind === undefined) return undefined;
  // Windows has no bit for programs, so Docker makes all its files executable.
  const permissions = process.platform === "win32" ? (unix | 0o111) & 0o755 : unix & 0o777;
  const mode = SPECIAL_BITS.reduce((sum, [bit, value]) => sum + (unix & bit ? value : 0), kind + permissions);
  const writer = new BinaryWriter();
  writer.tag(1, WireType.LengthDelimited).string(name);
  writer.tag(2, WireType.Varint).uint32(mode);
  writer.tag(5, WireType.Varint).int64(stats.isDirectory() ? 0 : stats.size);
  writer.tag(6, WireType.Varint).int64(stats.mtimeNs);
  if (stats.isSymbolicLink()) writer.tag(7, WireType.LengthDelimited).string(fs.readlinkSync(path));
  return writer.finish();
}

/** The numeric fields of a message, by their numbers. */
function numbersIn(message: Uint8Array): { readonly [field: number]: number | undefined } {
  const numbers: { [field: number]: number } = {};
  for (const reader = new BinaryReader(message); reader.pos < reader.len;) {
    const [field, type] = reader.tag();
    if (type === WireType.Varint) numbers[field] = reader.uint32();
    else reader.skip(type);
  }
  return numbers;
}

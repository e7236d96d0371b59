/** Reads the symbols of a 64-bit ELF file. */

const Elf = { sectionBytes: 64, symbolBytes: 24 };
/** The types of the file and of its table of symbols. Of a `fixed` executable, only the exports are read. */
const KINDS = {
  executable: { file: 2, table: 2 },
  fixed: { file: 2, table: 11 },
  library: { file: 3, table: 11 },
};

const [FUNCTION, EXECUTABLE_CODE] = [2, 4];

export interface Section {
  readonly name: string;
  readonly type: number;
  readonly isCode: boolean;
  readonly link: number;
  readonly address: number;
  /** Its offset in the file. */
  readonly start: number;
  readonly size: number;
}

export function sectionsOf(file: Buffer): Section[] {
  const headerOf = (i: number): Buffer => file.subarray(long(file, 40) + Elf.sectionBytes * i);
  return Array.from({ length: file.readUInt16LE(60) }, (_, i) => {
    const header = headerOf(i);
    return {
      name: textAt(file, long(headerOf(file.readUInt16LE(62)), 24) + header.readUInt32LE(0)),
      type: header.readUInt32LE(4),
      isCode: (header.readUInt32LE(8) & EXECUTABLE_CODE) !== 0,
      link: header.readUInt32LE(40),
      address: long(header, 16),
      start: long(header, 24),
      size: long(header, 32),
    };
  });
}

/** The name of the function that contains an address, from all symbols or else from the exported ones. */
export function functionAt(file: Buffer, address: number): string | undefined {
  const sections = sectionsOf(file);
  const [table] = [KINDS.executable, KINDS.library].flatMap((kind) =>
    sections.filter(({ type }) => type === kind.table),
  );
  const names = table && sections[table.link];
  if (!table || !names) return undefined;
  for (let at = table.start; at < table.start + table.size; at += Elf.symbolBytes) {
    const offset = (file.readUInt8(at + 4) & 0xf) === FUNCTION ? address - long(file, at + 8) : -1;
    if (offset >= 0 && offset < long(file, at + 16)) return textAt(file, names.start + file.readUInt32LE(at));
  }
  return undefined;
}

/** Each comes with the file's bytes from there on. A file of another kind has none. */
export function symbolsOf(
  file: Buffer,
  kind: keyof typeof KINDS,
  wanted: RegExp,
): ReadonlyMap<string, { address: number; size: number; bytes: Buffer }> {
  const symbols = new Map<string, { address: number; size: number; bytes: Buffer }>();
  const sections = sectionsOf(file);
  const table = sections.find(({ type }) => type === KINDS[kind].table);
  const names = table && sections[table.link];
  if (file.readUInt16LE(16) !== KINDS[kind].file || !table || !names) return symbols;
  for (let at = table.start; at < table.start + table.size; at += Elf.symbolBytes) {
    const name = textAt(file, names.start + file.readUInt32LE(at));
    const [section, address] = [sections[file.readUInt16LE(at + 6)], long(file, at + 8)];
    if (!section || !wanted.test(name)) continue;
    const bytes = file.subarray(section.start + address - section.address);
    symbols.set(name, { address, size: long(file, at + 16), bytes });
  }
  return symbols;
}

export function long(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}

export function textAt(bytes: Buffer, at: number): string {
  return bytes.toString("utf8", at, bytes.indexOf(0, at));
}

/** The tables with which Go's runtime prints a stack, read from an executable of Go 1.18 or newer. */
import { long, symbolsOf, textAt } from "../../../elf.ts";

export interface Position {
  readonly file: string;
  readonly line: number;
}

export interface Frame {
  readonly name: string;
  /** Its bytes on the stack, without the return address. */
  readonly size: number;
  /** Those of inlined functions come first. */
  readonly positions: readonly Position[];
}

interface Layout {
  /** Bytes of a function's record before its lists. */
  readonly fixed: number;
  /** Bytes of the record of an inlined call, and where it has its caller's instruction. */
  readonly inlined: number;
  readonly parent: number;
}

/** By the table's magic number: Go 1.18, and since 1.20. */
const LAYOUTS: { readonly [magic: string]: Layout } = {
  f0ffffff: { fixed: 40, inlined: 20, parent: 16 },
  f1ffffff: { fixed: 44, inlined: 16, parent: 8 },
};
/** Offsets in the table's header, and in a function's record. */
const Header = { count: 8, names: 32, units: 40, files: 48, values: 56, functions: 64 };
const Field = { name: 4, size: 16, file: 20, line: 24, tables: 28, unit: 32 };
const [INLINED_INDEX, INLINED_TREE] = [2, 3];
const MOST_INLINED = 20;

export class GoTables {
  readonly #text: number;
  readonly #table: Buffer;
  readonly #data: Buffer;
  readonly #layout: Layout;
  readonly #frames = new Map<number, Frame | undefined>();

  /** `text` is the address of the code, `table` is `runtime.pclntab`, and `data` is `go:func.*`. */
  constructor(text: number, table: Buffer, data: Buffer) {
    const layout = LAYOUTS[table.toString("hex", 0, 4)];
    if (layout === undefined) throw new Error("it has no tables of Go");
    this.#text = text;
    this.#table = table;
    this.#data = data;
    this.#layout = layout;
  }

  frameAt(address: number): Frame | undefined {
    if (!this.#frames.has(address)) this.#frames.set(address, this.#frame(address - this.#text));
    return this.#frames.get(address);
  }

  #frame(pc: number): Frame | undefined {
    const functions = this.#part(Header.functions);
    const entry = (i: number): number => functions.readUInt32LE(8 * i);
    let [low, high] = [0, long(this.#table, Header.count)];
    if (pc < entry(low) || pc >= entry(high)) return undefined;
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (entry(middle) <= pc) low = middle;
      else high = middle;
    }
    const record = functions.subarray(functions.readUInt32LE(8 * low + 4));
    const offset = pc - entry(low);
    return {
      name: textAt(this.#part(Header.names), record.readInt32LE(Field.name)),
      size: this.#value(record, Field.size, offset),
      positions: this.#positions(record, offset),
    };
  }

  #positions(record: Buffer, innermost: number): Position[] {
    const { fixed, inlined, parent } = this.#layout;
    const tables = record.readUInt32LE(Field.tables);
    const positions: Position[] = [];
    for (let offset = innermost; positions.length < MOST_INLINED;) {
      const number = record.readUInt32LE(Field.unit) + this.#value(record, Field.file, offset);
      const file = textAt(this.#part(Header.files), this.#part(Header.units).readUInt32LE(4 * number));
      positions.push({ file, line: this.#value(record, Field.line, offset) });
      const call = tables > INLINED_INDEX ? this.#value(record, fixed + 4 * INLINED_INDEX, offset) : -1;
      if (call < 0) break;
      const tree = record.readUInt32LE(fixed + 4 * (tables + INLINED_TREE));
      offset = this.#data.readInt32LE(tree + call * inlined + parent);
    }
    return positions;
  }

  /** A field leads to pairs of varints: a change of the value, and for how many bytes of code the value holds. */
  #value(record: Buffer, field: number, offset: number): number {
    const values = this.#part(Header.values);
    let at = record.readUInt32LE(field);
    const varint = (): number => {
      const byte = values.readUInt8(at++);
      return byte < 128 ? byte : byte - 128 + 128 * varint();
    };
    let value = -1;
    for (let end = 0; at > 0 && end <= offset; end += varint()) {
      const zigzag = varint();
      if (zigzag === 0 && end > 0) return -1;
      value += (zigzag >>> 1) ^ -(zigzag & 1);
    }
    return value;
  }

  #part(field: number): Buffer {
    return this.#table.subarray(long(this.#table, field));
  }
}

export class GoBinary extends GoTables {
  /** The address of the slice of all goroutines. */
  readonly goroutines: number;

  /** Throws unless the file is a Go program with symbols, at a fixed address. */
  constructor(file: Buffer) {
    const symbols = symbolsOf(file, "executable", /^(?:runtime\.(?:allgs|text|pclntab)|go[.:]func\.\*)$/);
    const [goroutines, text, table] = ["allgs", "text", "pclntab"].map((name) =>
      symbols.get(`runtime.${name}`),
    );
    const data = symbols.get("go:func.*") ?? symbols.get("go.func.*");
    if (!goroutines || !text || !table || !data) throw new Error("it has no tables of Go");
    super(text.address, table.bytes, data.bytes);
    this.goroutines = goroutines.address;
  }
}

/**
 * Reads `.eh_frame`, the table in which an x86-64 binary says where each function keeps its return address. Only the
 * rules that compilers write for ordinary functions are known. A frame with any other rule ends the stack.
 */

/** Where the caller's registers are, at one instruction. Registers have the numbers of DWARF. */
export interface FrameRule {
  /** The caller's stack pointer is this register plus this offset. The register is -1 if the rule is unknown. */
  register: number;
  offset: number;
  /** The registers that were saved, each at an offset from the caller's stack pointer. */
  saved: Map<number, number>;
}

/** What the functions of one compilation unit share: DWARF's "common information entry". */
interface Common {
  readonly codeFactor: number;
  readonly dataFactor: number;
  /** Whether its functions return from a signal handler. */
  readonly isSignal: boolean;
  readonly instructions: Buffer;
}

export interface FrameEntry {
  readonly start: number;
  readonly end: number;
  readonly common: Common;
  readonly instructions: Buffer;
}

/** Four signed bytes, relative to their own address. Linkers use no other form of address for x86-64. */
const RELATIVE = 0x1b;

class Reader {
  at = 0;
  readonly bytes: Buffer;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  fixed(length: number): number {
    return this.take(length).readUIntLE(0, length);
  }

  /** A number in LEB128. */
  variable(isSigned = false): number {
    for (let value = 0, scale = 1; ;) {
      const byte = this.fixed(1);
      value += (byte & 0x7f) * scale;
      scale *= 128;
      if (byte < 0x80) return isSigned && byte & 0x40 ? value - scale : value;
    }
  }

  take(length = this.bytes.length - this.at): Buffer {
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }
}

/** The entry of the function that contains `wanted`. `address` is that of the table. Throws if the table is damaged. */
export function frameEntryAt(table: Buffer, address: number, wanted: number): FrameEntry | undefined {
  const recordAt = (at: number): Reader =>
    new Reader(table.subarray(at + 8, at + 4 + table.readUInt32LE(at)));
  for (let at = 0; at + 16 <= table.length; at += 4 + table.readUInt32LE(at)) {
    const toCommon = table.readUInt32LE(at + 4);
    const start = address + at + 8 + table.readInt32LE(at + 8);
    const end = start + table.readUInt32LE(at + 12);
    if (toCommon === 0 || wanted < start || wanted >= end) continue;
    const common = commonOf(recordAt(at + 4 - toCommon));
    const reader = recordAt(at);
    reader.take(8);
    if (common) reader.take(reader.variable());
    return common && { start, end, common, instructions: reader.take() };
  }
  return undefined;
}

function commonOf(reader: Reader): Common | undefined {
  reader.take(1);
  const letters = reader.take(reader.bytes.indexOf(0, 1)).toString("latin1").slice(0, -1);
  const [codeFactor, dataFactor] = [reader.variable(), reader.variable(true)];
  reader.take(1);
  // The form of addresses is the last of the extra bytes.
  if (!letters.startsWith("z") || reader.take(reader.variable()).at(-1) !== RELATIVE) return undefined;
  return { codeFactor, dataFactor, isSignal: letters.includes("S"), instructions: reader.take() };
}

/** Runs the entry's instructions up to an address. The names in the comments are DWARF's, without `DW_CFA_`. */
export function ruleAt({ start, common, instructions }: FrameEntry, address: number): FrameRule {
  const reader = new Reader(Buffer.concat([common.instructions, instructions]));
  const remembered: FrameRule[] = [];
  let rule: FrameRule = { register: -1, offset: 0, saved: new Map() };
  const scaled = (isSigned: boolean): number => reader.variable(isSigned) * common.dataFactor;
  for (let at = start; at <= address && reader.at < reader.bytes.length;) {
    const byte = reader.fixed(1);
    const [code, operand] = byte < 0x40 ? [byte, 0] : [byte & 0xc0, byte & 0x3f];
    switch (code) {
      case 0x00: // nop
        break;
      case 0x40: // advance_loc
        at += operand * common.codeFactor;
        break;
      case 0x02: // advance_loc1
      case 0x03: // advance_loc2
      case 0x04: // advance_loc4
        at += reader.fixed(2 ** (code - 2)) * common.codeFactor;
        break;
      case 0x80: // offset
        rule.saved.set(operand, scaled(false));
        break;
      case 0x05: // offset_extended
      case 0x11: // offset_extended_sf
        rule.saved.set(reader.variable(), scaled(code === 0x11));
        break;
      case 0xc0: // restore
        rule.saved.delete(operand);
        break;
      case 0x06: // restore_extended
      case 0x07: // undefined
      case 0x08: // same_value
        rule.saved.delete(reader.variable());
        break;
      case 0x0a: // remember_state
        remembered.push({ ...rule, saved: new Map(rule.saved) });
        break;
      case 0x0b: // restore_state
        rule = remembered.pop() ?? rule;
        break;
      case 0x0c: // def_cfa
        rule.register = reader.variable();
        rule.offset = reader.variable();
        break;
      case 0x0d: // def_cfa_register
        rule.register = reader.variable();
        break;
      case 0x0e: // def_cfa_offset
        rule.offset = reader.variable();
        break;
      case 0x2e: // GNU_args_size
        reader.variable();
        break;
      default:
        return { ...rule, register: -1 };
    }
  }
  return rule;
}

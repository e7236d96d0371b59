/**
 * Go reads each socket until it is empty, polls before it waits, and makes many calls whose results are sure.
 * Where it makes these calls, the last bytes before the `syscall` instruction are replaced by a call into clock.c, which
 * spares the stop, or makes it cheaper.
 */
import { longs } from "../kernel/abi.ts";
import { SYS } from "../kernel/numbers.ts";
import { SHARED } from "./host.ts";

/** The most bytes that are replaced. */
export const SITE_BYTES = 15;

/** The bytes that they replace, a free register, and the position of their entry in clock.c. */
const SHORTCUTS = [
  { replaced: "4989f24889fa4889ce4889df", register: 2, entry: 0 },
  { replaced: "49c7c000000000b819010000", register: 1, entry: 16 },
  { replaced: "4c8b442420448b4c2428b8ca000000", register: 1, entry: 32 },
];
/** Where an ELF header has the entry point. */
const E_ENTRY = 24;
const [NOP, JUMP_BYTES] = [0x90, 12];

/** Whether the places of this call are worth a look. */
export function mayHaveShortcut(number: number): boolean {
  return number === SYS.read || number === SYS.epoll_pwait || number === SYS.futex;
}

/** The code that takes the place of the end of `site`, if that is known: movabs and call. */
export function shortcutFor(site: Buffer, shared: Buffer): Buffer | undefined {
  const found = SHORTCUTS.find(({ replaced }) => site.toString("hex").endsWith(replaced));
  if (found === undefined) return undefined;
  const { replaced, register, entry } = found;
  const target = SHARED.address + SHARED.vdso + shared.readUInt32LE(SHARED.vdso + E_ENTRY) + entry;
  const padding = Buffer.alloc(replaced.length / 2 - JUMP_BYTES, NOP);
  return Buffer.from([...padding, 0x48, 0xb8 + register, ...longs(target), 0xff, 0xd0 + register]);
}

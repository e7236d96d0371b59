/** Where a real node writes its journal. */

/** The variable that names the file. Without it, a node writes no journal. */
export const JOURNAL_VARIABLE = "FAULTLINE_JOURNAL";
export const JOURNAL_FILE = "journal.jsonl";
/** Only so many bytes of a node's journal are read, which bounds the time of the check to seconds. */
export const JOURNAL_BYTES: number = 32 << 20;

/** Reads from a line of any log, or from the details of an event, whether it says something new. */

/** Dates, times of day, durations, addresses in memory, and numbers that are long enough to be times or ids. */
const INCIDENTAL =
  /\d{4}[-/]\d\d[-/]\d\d|\d\d?:\d\d:\d\d(?:[.,]\d+)?|\d+\.\d+|\d+ ?(?:[nµum]?s|sec\w*)\b|0x[\da-f]+|[\da-f]{8}-[\da-f-]{27}|\d{9,}/gi;
/** Counters that also grow when nothing is achieved. */
const FUTILE = /((?:term|epoch|round|ballot|view|attempt|retry|retries|pid)\W{0,3})\d+/gi;
const PORT = /(\.\d+|\]|localhost):\d{4,5}\b/g;
const LONGEST = 1_000;

const ELECTION =
  /\b(?:start|begin|enter|bec[oa]m|now|new|call)\w*\b.{0,20}?\b(?:pre-?)?(?:candidate|election|campaign)|\b(?:bec[oa]m\w*|now|entering) (?:the )?leader/i;
const SNAPSHOT = /\b(?:install|restor|appl)\w*\b.{0,20}?\bsnapshot(?!.*(?:chunk|offset))/i;
const COMPLAINT = /fail|error|reject|refus|mis-?match|conflict|time[d ]*out|warn|not (?:the |a )?leader/i;
const HEARTBEAT = /heartbeat|keep-?alive|\b(?:ping|pong|tick)\b/i;
const UNREACHABLE =
  /refused|unreachable|no route|dial |\bE(?:CONN|HOST|NET|TIMEDOUT|PIPE)|i\/o timeout|broken pipe|connect|contact/i;

/** The text without what changes even if the node only repeats itself. Indexes, offsets and keys stay. */
export function essenceOf(text: string): string {
  return text.slice(0, LONGEST).replace(PORT, "$1").replace(FUTILE, "$1").replace(INCIDENTAL, "");
}

export const isOfElection = (text: string): boolean => ELECTION.test(text);
export const isOfSnapshot = (text: string): boolean => SNAPSHOT.test(text);
export const isComplaint = (text: string): boolean => COMPLAINT.test(text);
/** Whether it is about a heartbeat, or about a peer that cannot be reached. A correct node repeats both. */
export const isRoutine = (text: string): boolean => HEARTBEAT.test(text) || UNREACHABLE.test(text);

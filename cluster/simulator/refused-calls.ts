/** Which of the calls that the simulator has refused may be why a node does not boot. Most programs try some, and do without. */

/** Runtimes and libraries probe for these features, and for files that describe the machine, and have a fallback. */
const PROBES =
  /^(?:\/|pidfd_|pkey_|sched_|netlink |clone with |system call |[gs]et_mempolicy|(?:mbind|openat2|p(?:read|write)v2|copy_file_range|splice|tee|vmsplice|name_to_handle_at|process_madvise) )/;
/** How programs print the errors. Others, such as that of a missing file, have too many causes. */
const WORDS: { readonly [error: string]: RegExp } = {
  ENOSYS: /not implemented|ENOSYS/i,
  EPERM: /not permitted|EPERM/i,
  EAFNOSUPPORT: /not supported|EAFNOSUPPORT/i,
  EPROTONOSUPPORT: /not supported|EPROTONOSUPPORT/i,
};
const SHOWN = 10;

/** `refused` has entries such as "bpf (EPERM)". A program that `listens` has got past whatever it does not complain of. */
export function suspectRefusals(
  refused: readonly string[],
  log: readonly string[],
  listens: boolean,
): string[] {
  const text = log.join("\n");
  const words = new Set(text.match(/[\w/.-]*\w/g));
  const suspects = refused.filter((entry) => {
    const [, call = "", error = ""] = /^(.*) \((\w+)\)$/.exec(entry) ?? [];
    return words.has(call) || WORDS[error]?.test(text) || !(listens || PROBES.test(entry));
  });
  return suspects.slice(-SHOWN);
}

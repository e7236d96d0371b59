# api-2 takes two writes, which are compacted while the watcher of api-1 is cut off.
system: compaction
faults: [compact]
seed: 1
script:
  - { at: 1, f: start-compact, value: { from: api-1 } }
  - { at: 2, thread: 1, f: set, value: { flag: a } }
  - { at: 2.5, thread: 1, f: set, value: { flag: b } }
  - { at: 3, f: heal-compact }
  - { at: 5, f: conclude }

# yaml-language-server: $schema=../../schemas/plan.json
# libraft keeps its log in files, called segments. To truncate the log, uvTruncateWorkCb writes a shorter copy of a
# segment, syncs the directory, and only then removes the original. This script kills the node after that sync. Both
# files now begin with the same entry, and uvSegmentLoadAll refuses to load them at every later start.
system: libraft
seed: 1
scriptTiming: exact
script:
  - { f: write }
  - { fault: partition, target: leader, as: old }
  - { f: write, on: old } # the node will have to truncate this entry
  - { fault: kill, target: old, duration: 0 } # the restart closes the open segment
  - { until: writable }
  - { heal: old }
  - { fault: restart, target: old, value: { afterSystemCall: { name: fsync, target: /faultline/n3 } } }
  - { wait: 2 }

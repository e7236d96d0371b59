# yaml-language-server: $schema=../../schemas/plan.json
# https://github.com/canonical/raft/issues/250. A leader that is cut off appends a change of the members, which never
# commits. When the next leader overwrites that change, membershipRollback looks for the previous configuration in the
# log. A snapshot has already removed that entry, so the function follows a null pointer.
system: libraft
libraft: { snapshotEntries: 8, trailingEntries: 4 }
seed: 1
scriptTiming: exact
script:
  - { f: write, times: 10 } # a snapshot replaces the entry with the first configuration
  - { fault: partition, target: leader, as: old }
  - { fault: membership, value: remove, target: follower, on: old }
  - { until: new-leader }
  - { f: write, on: leader }
  - { heal: old }
  - { wait: 3 }

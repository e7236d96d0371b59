# The leader is killed, and the faults hit the election that follows.
seed: 1
faults: [kill, leader-hunt, voter-restart]
script:
  - { at: 7, f: start-leader-hunt, value: { chance: 1, holdMs: 500, lagMs: 0 } }
  - { at: 7, f: start-voter-restart, value: { chance: 0.5, holdMs: 1, lagMs: 0 } }
  - { at: 8, f: start-kill, value: { target: leaders } }
  - { at: 16, f: heal-kill }
  - { at: 16, f: heal-leader-hunt }
  - { at: 16, f: heal-voter-restart }
  - { at: 20, thread: 0, f: write, key: r0, value: 1 }
  - { at: 20, thread: 1, f: write, key: r0, value: 2 }
  - { at: 20, thread: 2, f: write, key: r0, value: 3 }
  - { at: 21, thread: 0, f: read, key: r0 }
  - { at: 21, thread: 1, f: read, key: r0 }
  - { at: 21, thread: 2, f: read, key: r0 }

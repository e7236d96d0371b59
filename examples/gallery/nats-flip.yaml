# yaml-language-server: $schema=../../schemas/plan.json
# After a clean restart, one bit flips in the messages of n1. The leader is then killed, so that n1 may take over.
# That depends on the election, so only some seeds show the loss.
seed: 3
faults: [stop, bit-flip, kill]
concurrency: 3
script:
  - { at: 15.0, thread: 0, f: send, value: [[send, k0, 1]] }
  - { at: 15.1, thread: 1, f: send, value: [[send, k0, 2]] }
  - { at: 15.2, thread: 2, f: send, value: [[send, k0, 3]] }
  - { at: 15.3, thread: 0, f: send, value: [[send, k0, 4]] }
  - { at: 15.4, thread: 1, f: send, value: [[send, k0, 5]] }
  - { at: 16, f: start-stop, value: { target: all } }
  - { at: 18, f: heal-stop }
  - { at: 30, f: start-bit-flip, value: { target: n1, file: streams/log/msgs/1.blk, bits: 1 } }
  - { at: 31, f: heal-bit-flip }
  - { at: 40, f: start-kill, value: { target: leaders } }
  - { at: 41, f: heal-kill }
  - { at: 55, f: conclude }

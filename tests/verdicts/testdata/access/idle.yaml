system: flags
script:
  - { at: 0, thread: 0, f: set, value: { flag: a } }
  - { at: 10, f: conclude }

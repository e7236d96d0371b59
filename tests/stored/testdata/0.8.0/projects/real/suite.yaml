name: real
matrices:
  - name: kill
    seeds: 1
    base:
      place: processes
      concurrency: 2
      rate: 5
      duration: 3
      faultSchedule: [{ at: 1.5s, fault: kill, duration: 0.3s }]

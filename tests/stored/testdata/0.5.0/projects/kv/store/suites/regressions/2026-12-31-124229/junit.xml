<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="suite regressions" time="3.850">
<testsuite name="fixed-bugs" timestamp="2026-12-31T12:42:29.034Z" tests="1" failures="1" errors="0" skipped="0">
<testcase classname="regressions.fixed-bugs" name="fixed-bugs: scenarios/stale-read.yaml"><failure type="linearizable: stale read" message="ongoing: Stale read: on the old leader, a read of r0 returned 1 after the value had become 2">F-9391bf
linearizable: stale read: 1 trial in fixed-bugs: scenarios/stale-read.yaml
since 2026-12-31; seen by 2 campaigns in 2 trials
needs a network fault
npx faultline run --plan store/register/2026-12-31-124234-seed119200201/plan.json
npx faultline repro F-9391bf
npx faultline accept F-9391bf --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
</testsuite>
<testsuite name="findings" timestamp="2026-12-31T12:42:29.034Z" tests="1" failures="1" errors="0" skipped="0">
<testcase classname="regressions.findings" name="F-9391bf linearizable: stale read"><failure type="linearizable: stale read" message="ongoing: Stale read: on the old leader, a read of r0 returned 1 after the value had become 2">F-9391bf
linearizable: stale read: 1 trial in fixed-bugs: scenarios/stale-read.yaml
since 2026-12-31; seen by 2 campaigns in 2 trials
needs a network fault
npx faultline run --plan store/register/2026-12-31-124234-seed119200201/plan.json
npx faultline repro F-9391bf
npx faultline accept F-9391bf --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
</testsuite>
</testsuites>

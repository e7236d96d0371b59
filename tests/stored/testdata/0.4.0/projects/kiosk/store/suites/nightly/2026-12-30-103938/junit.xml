<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="suite nightly" time="5.628">
<testsuite name="reads" timestamp="2026-12-30T10:39:38.102Z" tests="2" failures="1" errors="0" skipped="1">
<testcase classname="nightly.reads" name="reads: workload=labels"><failure type="invariant of label: invariant violation" message="regressed: Invariant violated: the invariant of label does not hold for label: the label is empty">F-b6475f
invariant of label: invariant violation: 1 trial in reads: workload=labels
was gone on 2026-12-30, and is back
its acceptance (&quot;soon&quot;) lapsed when it was gone
appeared between commits 80c78e5 and 41c1e9c
seen with calls of label
npx faultline run --plan store/labels/2026-12-30-103945-seed0/plan.json
npx faultline accept F-b6475f --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
<testcase classname="nightly.reads" name="reads: workload=stocks"><skipped message="known: invariant of stock: invariant violation"/></testcase>
</testsuite>
<testsuite name="findings" timestamp="2026-12-30T10:39:38.102Z" tests="2" failures="1" errors="0" skipped="1">
<testcase classname="nightly.findings" name="F-b6475f invariant of label: invariant violation"><failure type="invariant of label: invariant violation" message="regressed: Invariant violated: the invariant of label does not hold for label: the label is empty">F-b6475f
invariant of label: invariant violation: 1 trial in reads: workload=labels
was gone on 2026-12-30, and is back
its acceptance (&quot;soon&quot;) lapsed when it was gone
appeared between commits 80c78e5 and 41c1e9c
seen with calls of label
npx faultline run --plan store/labels/2026-12-30-103945-seed0/plan.json
npx faultline accept F-b6475f --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
<testcase classname="nightly.findings" name="F-64e116 invariant of stock: invariant violation"><skipped type="invariant of stock: invariant violation" message="accepted: Invariant violated: the invariant of stock does not hold for stock: the stock is negative">F-64e116
invariant of stock: invariant violation: 1 trial in reads: workload=stocks
appeared between commits cbb66fc and 80c78e5
since 2026-12-30; seen by 2 campaigns in 2 trials
accepted: known
needs calls of stock
npx faultline run --plan store/stocks/2026-12-30-103945-seed0/plan.json</skipped></testcase>
</testsuite>
</testsuites>

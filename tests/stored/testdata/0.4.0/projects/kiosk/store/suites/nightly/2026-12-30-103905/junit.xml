<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="suite nightly" time="6.795">
<testsuite name="reads" timestamp="2026-12-30T10:39:05.099Z" tests="2" failures="1" errors="0" skipped="0">
<testcase classname="nightly.reads" name="reads: workload=labels"><failure type="invariant of label: invariant violation" message="new: Invariant violated: the invariant of label does not hold for label: the label is empty">F-b6475f
invariant of label: invariant violation: 1 trial in reads: workload=labels
first seen at commit cbb66fc
needs calls of label
npx faultline run --plan store/labels/2026-12-30-103912-seed0/plan.json
npx faultline accept F-b6475f --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
<testcase classname="nightly.reads" name="reads: workload=stocks"></testcase>
</testsuite>
<testsuite name="findings" timestamp="2026-12-30T10:39:05.099Z" tests="1" failures="1" errors="0" skipped="0">
<testcase classname="nightly.findings" name="F-b6475f invariant of label: invariant violation"><failure type="invariant of label: invariant violation" message="new: Invariant violated: the invariant of label does not hold for label: the label is empty">F-b6475f
invariant of label: invariant violation: 1 trial in reads: workload=labels
first seen at commit cbb66fc
needs calls of label
npx faultline run --plan store/labels/2026-12-30-103912-seed0/plan.json
npx faultline accept F-b6475f --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
</testsuite>
</testsuites>

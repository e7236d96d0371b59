<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="suite nightly" time="6.967">
<testsuite name="reads" timestamp="2026-12-30T10:39:21.083Z" tests="2" failures="1" errors="0" skipped="0">
<testcase classname="nightly.reads" name="reads: workload=labels"></testcase>
<testcase classname="nightly.reads" name="reads: workload=stocks"><failure type="invariant of stock: invariant violation" message="new: Invariant violated: the invariant of stock does not hold for stock: the stock is negative">F-64e116
invariant of stock: invariant violation: 1 trial in reads: workload=stocks
appeared between commits cbb66fc and 80c78e5
needs calls of stock
npx faultline run --plan store/stocks/2026-12-30-103930-seed0/plan.json
npx faultline accept F-64e116 --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
</testsuite>
<testsuite name="findings" timestamp="2026-12-30T10:39:21.083Z" tests="2" failures="1" errors="0" skipped="0">
<testcase classname="nightly.findings" name="F-64e116 invariant of stock: invariant violation"><failure type="invariant of stock: invariant violation" message="new: Invariant violated: the invariant of stock does not hold for stock: the stock is negative">F-64e116
invariant of stock: invariant violation: 1 trial in reads: workload=stocks
appeared between commits cbb66fc and 80c78e5
needs calls of stock
npx faultline run --plan store/stocks/2026-12-30-103930-seed0/plan.json
npx faultline accept F-64e116 --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
<testcase classname="nightly.findings" name="F-b6475f invariant of label: invariant violation"><system-out>gone: Invariant violated: the invariant of label does not hold for label: the label is empty</system-out></testcase>
</testsuite>
</testsuites>

<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="suite nightly --set rate=20" time="3.022">
<testsuite name="reads" timestamp="2026-12-30T10:39:48.926Z" tests="2" failures="0" errors="0" skipped="0">
<testcase classname="nightly.reads" name="reads: workload=labels"></testcase>
<testcase classname="nightly.reads" name="reads: workload=stocks"></testcase>
</testsuite>
</testsuites>

<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="study timeouts">
<testsuite name="campaign" tests="1" failures="0" errors="0" skipped="0">
<testcase classname="timeouts.campaign" name="verdict"><system-out>Every run had --set rate=2. For 10ms: undecided, but raftkv.electionTicks=10 leads (outage 1.71 s, unserved 28.8 %). raftkv.electionTicks=30 has 2.54× the outage (50% interval 2.18 to 3.05); about 7 seeds would decide.</system-out></testcase>
</testsuite>
<testsuite name="configurations" tests="2" failures="0" errors="0" skipped="0">
<testcase classname="timeouts.configurations" name="raftkv.electionTicks=10 (10ms)"></testcase>
<testcase classname="timeouts.configurations" name="raftkv.electionTicks=30 (10ms)"></testcase>
</testsuite>
</testsuites>

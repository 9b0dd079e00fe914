# Runs a job as scenarios.ts describes it, and records its progress in the journal that the test reads.
import os
import signal
import time


class JobFailed(Exception):
    pass


def record(event, job):
    with open(os.environ["JOURNAL"], "a") as journal:
        journal.write(f"{event} {job['name']}\n")


def run(job):
    record("started", job)
    with open(os.environ["JOURNAL"]) as journal:
        attempt = journal.readlines().count(f"started {job['name']}\n")
    if len(job["document"]) != job["bytes"]:
        raise ValueError(f"the document of {job['name']} has {len(job['document'])} bytes")
    time.sleep(job["seconds"])
    if attempt <= job["crashes"]:
        os.kill(os.getpid(), signal.SIGKILL)
    if attempt <= job["failures"]:
        raise JobFailed(job["name"])

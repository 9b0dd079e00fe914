# A Celery application with the default settings, so its worker acknowledges a task before a child process runs it.
import os

from celery import Celery
from kombu import Queue
from kombu.transport import pyamqp

from job import JobFailed, record, run

QUEUE = os.environ["QUEUE"]
QUEUE_TYPE = os.environ["QUEUE_TYPE"]

app = Celery("workers", broker=os.environ["BROKER_URI"])
app.conf.task_default_queue = QUEUE
app.conf.task_queues = [Queue(QUEUE, queue_arguments={"x-queue-type": QUEUE_TYPE})]

if QUEUE_TYPE == "quorum":
    # RabbitMQ's quorum queues refuse a global prefetch. Celery 5.5 turns it off by itself, but Debian's is older.
    pyamqp.Transport.qos_semantics_matches_spec = lambda transport, connection: True


@app.task(name="work", autoretry_for=(JobFailed,), retry_backoff=True)
def work(job):
    run(job)
    record("finished", job)

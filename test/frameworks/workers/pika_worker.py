# The worker of RabbitMQ's tutorial on work queues. It also requeues a job that fails.
import json
import os

import pika

from job import JobFailed, record, run

QUEUE = os.environ["QUEUE"]


def on_message(channel, method, properties, body):
    job = json.loads(body)
    try:
        run(job)
    except JobFailed:
        channel.basic_nack(method.delivery_tag)
        return
    channel.basic_ack(method.delivery_tag)
    # The response shows that the connection was still open when the acknowledgement arrived.
    channel.queue_declare(QUEUE, passive=True)
    record("finished", job)


connection = pika.BlockingConnection(pika.URLParameters(os.environ["BROKER_URI"]))
channel = connection.channel()
channel.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": os.environ["QUEUE_TYPE"]})
channel.basic_qos(prefetch_count=int(os.environ["PREFETCH"]))
channel.basic_consume(QUEUE, on_message)
channel.start_consuming()

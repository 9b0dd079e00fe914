# A work queue with retries: python3 work-queue.py work, or python3 work-queue.py send TASK...
import os
import sys

import pika

url = os.environ.get('AMQP_URL', 'amqp://guest:guest@127.0.0.1:5672')
connection = pika.BlockingConnection(pika.URLParameters(url))
channel = connection.channel()
channel.queue_declare('tasks.failed', durable=True, arguments={'x-queue-type': 'quorum'})
channel.queue_declare('tasks', durable=True, arguments={
    'x-queue-type': 'quorum',
    'x-delayed-retry-type': 'all',
    'x-delayed-retry-min': 200,
    'x-delivery-limit': 2,
    'x-dead-letter-exchange': '',
    'x-dead-letter-routing-key': 'tasks.failed',
})


def on_task(channel, delivery, properties, body):
    if body == b'broken':
        print('Failed:', body.decode(), flush=True)
        channel.basic_reject(delivery.delivery_tag, requeue=True)
    else:
        print('Done:', body.decode(), flush=True)
        channel.basic_ack(delivery.delivery_tag)


def on_dead_letter(channel, delivery, properties, body):
    print(f"Dead-lettered: {body.decode()} ({properties.headers['x-first-death-reason']})", flush=True)
    channel.basic_ack(delivery.delivery_tag)


if sys.argv[1] == 'work':
    channel.basic_qos(prefetch_count=1)
    channel.basic_consume('tasks', on_task)
    channel.basic_consume('tasks.failed', on_dead_letter)
    print('Waiting for tasks.', flush=True)
    channel.start_consuming()
else:
    channel.confirm_delivery()  # basic_publish now waits for the confirm, and raises an exception for a nack.
    for task in sys.argv[2:]:
        channel.basic_publish('', 'tasks', task, pika.BasicProperties(delivery_mode=2), mandatory=True)
    connection.close()

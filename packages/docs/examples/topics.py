# Publish/subscribe by topic: python3 topics.py subscribe PATTERN, or python3 topics.py publish KEY...
import os
import sys

import pika

url = os.environ.get('AMQP_URL', 'amqp://guest:guest@127.0.0.1:5672')
connection = pika.BlockingConnection(pika.URLParameters(url))
channel = connection.channel()
channel.exchange_declare('events', 'topic', durable=True)

if sys.argv[1] == 'subscribe':
    queue = channel.queue_declare('', exclusive=True).method.queue
    channel.queue_bind(queue, 'events', sys.argv[2])
    print('Subscribed.', flush=True)
    for delivery, properties, body in channel.consume(queue, auto_ack=True):
        print('Received:', delivery.routing_key, flush=True)
else:
    channel.confirm_delivery()
    for key in sys.argv[2:]:
        try:
            channel.basic_publish('events', key, 'an event', mandatory=True)
        except pika.exceptions.UnroutableError:
            print('No subscriber:', key)
    connection.close()

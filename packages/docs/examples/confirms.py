# Publishes with confirms, and then consumes with acknowledgements: python3 confirms.py
import os

import pika

url = os.environ.get('AMQP_URL', 'amqp://guest:guest@127.0.0.1:5672')
connection = pika.BlockingConnection(pika.URLParameters(url))
channel = connection.channel()
channel.queue_declare('payments', durable=True, arguments={'x-max-length': 1, 'x-overflow': 'reject-publish'})
channel.confirm_delivery()  # basic_publish now waits for the broker's response.


def publish(routing_key, text):
    try:
        channel.basic_publish('', routing_key, text, pika.BasicProperties(delivery_mode=2), mandatory=True)
        print('Confirmed:', text)
    except pika.exceptions.NackError:
        print('Nacked:', text)  # An application publishes it again after a delay.
    except pika.exceptions.UnroutableError:
        print('Returned:', text)


publish('payments', 'first')
publish('payments', 'second')  # The queue is full.
publish('no-such-queue', 'third')

channel.basic_qos(prefetch_count=10)
delivery, properties, body = next(channel.consume('payments'))
print('Processed:', body.decode())
channel.basic_ack(delivery.delivery_tag)  # Only after the work is done: a crash before this line requeues the message.
connection.close()

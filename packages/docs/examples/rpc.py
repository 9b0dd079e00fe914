# Request and reply with direct reply-to: python3 rpc.py serve, or python3 rpc.py call TEXT
import os
import sys

import pika

url = os.environ.get('AMQP_URL', 'amqp://guest:guest@127.0.0.1:5672')
connection = pika.BlockingConnection(pika.URLParameters(url))
channel = connection.channel()
channel.queue_declare('uppercase', durable=True)

REPLY_TO = 'amq.rabbitmq.reply-to'


def on_request(channel, delivery, properties, body):
    reply = pika.BasicProperties(correlation_id=properties.correlation_id)
    channel.basic_publish('', properties.reply_to, body.upper(), reply)
    channel.basic_ack(delivery.delivery_tag)


def on_reply(channel, delivery, properties, body):
    print('Reply:', body.decode())
    channel.stop_consuming()


if sys.argv[1] == 'serve':
    channel.basic_consume('uppercase', on_request)
    print('Waiting for requests.', flush=True)
else:
    channel.basic_consume(REPLY_TO, on_reply, auto_ack=True)
    channel.basic_publish('', 'uppercase', sys.argv[2], pika.BasicProperties(reply_to=REPLY_TO, correlation_id='1'))
    connection.call_later(30, lambda: sys.exit('No reply within 30 seconds'))
channel.start_consuming()
connection.close()

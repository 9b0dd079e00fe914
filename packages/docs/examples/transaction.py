# Acknowledges a request and publishes its result in one transaction: python3 transaction.py
import os

import pika

url = os.environ.get('AMQP_URL', 'amqp://guest:guest@127.0.0.1:5672')
connection = pika.BlockingConnection(pika.URLParameters(url))
channel = connection.channel()
for queue in ('requests', 'results'):
    channel.queue_declare(queue, durable=True, arguments={'x-queue-type': 'quorum'})
channel.tx_select()  # Publishes and acknowledgements now take effect only at a commit.
channel.basic_publish('', 'requests', 'hello')
channel.tx_commit()

delivery, properties, body = next(channel.consume('requests'))
channel.basic_publish('', 'results', body.upper())
channel.basic_ack(delivery.delivery_tag)
channel.tx_commit()  # Raises an exception if the commit was rolled back, or its outcome is unknown.
channel.cancel()

delivery, properties, body = next(channel.consume('results'))
print('Result:', body.decode())
channel.basic_ack(delivery.delivery_tag)
channel.tx_commit()
connection.close()

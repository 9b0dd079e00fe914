"""Reads a super stream as a member of a group, and rejects one message. Arguments: port, number of messages."""
import sys

import pika

port, count = (int(argument) for argument in sys.argv[1:])
connection = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port))
channel = connection.channel()
channel.queue_declare("failed")
channel.basic_qos(prefetch_count=10)
arguments = {
    "x-stream-group": "python",
    "x-stream-offset": "first",
    "x-stream-filter-sql": "number < 3 AND [x-stream-key] LIKE 'key-%'",
    "x-dead-letter-exchange": "",
    "x-dead-letter-routing-key": "failed",
}
for method, properties, body in channel.consume("orders", arguments=arguments):
    if body == b"key-0 2":
        channel.basic_nack(method.delivery_tag, requeue=False)
    else:
        channel.basic_ack(method.delivery_tag)
    count -= 1
    if count == 0:
        break
_, properties, body = next(connection.channel().consume("failed", auto_ack=True))
print(body.decode(), properties.headers["x-first-death-reason"])
connection.close()

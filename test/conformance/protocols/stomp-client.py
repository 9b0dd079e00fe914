# Uses stomp.py with its defaults: python3 stomp-client.py VERSION SENDER_PORT RECEIVER_PORT
import json
import queue
import sys

import stomp

version, sender_port, receiver_port = sys.argv[1:]
frames = queue.Queue()


class Listener(stomp.ConnectionListener):
    def on_message(self, frame):
        frames.put(frame)

    on_receipt = on_error = on_message


def connect(port):
    kind = {'1.0': stomp.Connection10, '1.1': stomp.Connection11, '1.2': stomp.Connection12}[version]
    connection = kind([('127.0.0.1', int(port))])
    connection.set_listener('', Listener())
    connection.connect(wait=True)
    return connection


def receive():
    return frames.get(timeout=60)


def ids(frame):
    message_id = frame.headers['message-id']
    return {'1.0': [message_id], '1.1': [message_id, '1'], '1.2': [frame.headers.get('ack')]}[version]


sender, receiver = connect(sender_port), connect(receiver_port)
destination = f'/queue/python-{version}'
dropped, kept = sender.begin(), sender.begin()
sender.send(destination, 'dropped', transaction=dropped)
sender.send(destination, 'größe', headers={'url': 'http://a'}, persistent='true', transaction=kept)
sender.abort(dropped)
sender.commit(kept, receipt='committed')
receipt = receive()

receiver.subscribe(destination, id='1', ack='client')
message = receive()
receiver.ack(*ids(message), receipt='acknowledged')
print(json.dumps([receipt.headers['receipt-id'], message.body, message.headers['url'], receive().headers['receipt-id']]))
sender.disconnect()
receiver.disconnect()

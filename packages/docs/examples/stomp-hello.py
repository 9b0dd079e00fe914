# Sends a message with stomp.py and receives it: python3 stomp-hello.py PORT
import queue
import sys

import stomp

frames = queue.Queue()


class Listener(stomp.ConnectionListener):
    def on_receipt(self, frame):
        frames.put(frame)

    on_message = on_receipt


connection = stomp.Connection12([('127.0.0.1', int(sys.argv[1]))])
connection.set_listener('', Listener())
connection.connect('guest', 'guest', wait=True)

connection.send('/queue/greetings', 'Hello, Warren', persistent='true', receipt='1')
print('Receipt', frames.get(timeout=30).headers['receipt-id'])

connection.subscribe('/queue/greetings', id='0', ack='client-individual')
message = frames.get(timeout=30)
print('Received:', message.body)
connection.ack(message.headers['ack'])
connection.disconnect()

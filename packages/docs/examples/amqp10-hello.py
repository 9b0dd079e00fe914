# Sends a message with Qpid Proton, browses it and receives it: python3 amqp10-hello.py PORT
import sys

from proton import Message
from proton.reactor import AtLeastOnce, Copy
from proton.utils import BlockingConnection

connection = BlockingConnection(f"amqp://guest:guest@127.0.0.1:{sys.argv[1]}", allow_insecure_mechs=True)

# send() returns when the broker has accepted the message.
sender = connection.create_sender("/queues/greetings", options=AtLeastOnce())
sender.send(Message(body="Hello, Warren", durable=True))
print("Accepted")

browser = connection.create_receiver("/queues/greetings", name="browser", options=Copy())
print("Browsed:", browser.receive(timeout=30).body)

receiver = connection.create_receiver("/queues/greetings")
print("Received:", receiver.receive(timeout=30).body)
receiver.accept()
connection.close()

# Qpid Proton against a node: python3 proton-client.py SCENARIO URL. Each scenario prints what it has observed.
import sys
import uuid

from proton import Delivery, Message, symbol, ulong
from proton.handlers import MessagingHandler, TransactionHandler
from proton.reactor import Container, Copy, Selector
from proton.utils import BlockingConnection, LinkDetached, SyncRequestResponse

scenario, url = sys.argv[1:]
LOGIN = {"user": "guest", "password": "guest", "allow_insecure_mechs": True}


def connect():
    return BlockingConnection(url, timeout=60, **LOGIN)


def messages():
    connection = connect()
    sender = connection.create_sender("/queues/proton")
    sent = Message(id=uuid.UUID(int=7), durable=True, properties={"n": ulong(1)}, body={symbol("a"): [1.5, None]})
    for message in [sent, Message(body=b"x" * 300_000, inferred=True)]:
        sender.send(message)
    browser = connection.create_receiver("/queues/proton", name="browser", options=Copy())
    print("browsed", browser.receive().id)
    receiver = connection.create_receiver("/queues/proton", credit=0)
    receiver.receive()
    receiver.settle(Delivery.RELEASED)
    found = sorted([receiver.receive(), receiver.receive()], key=lambda message: message.id is None)
    print("unchanged", (found[0].id, found[0].properties, found[0].body) == (sent.id, sent.properties, sent.body))
    print("first acquirer", found[0].first_acquirer, "bytes", len(found[1].body))
    receiver.accept()
    receiver.accept()
    try:
        connection.create_receiver("/queues/proton", name="selected", options=Selector("n = "))
    except LinkDetached as error:
        print("selector", error.condition)
    print("reply", SyncRequestResponse(connection, "/queues/requests").call(Message(body="ping")).body)
    connection.close()


class Transacted(MessagingHandler, TransactionHandler):
    """Moves one message between queues, in a transaction that is rolled back and then in one that is committed."""

    def __init__(self):
        super().__init__(prefetch=0, auto_accept=False)
        self.is_retry = False

    def on_start(self, event):
        self.container = event.container
        self.connection = self.container.connect(url, **LOGIN)
        self.sender = self.container.create_sender(self.connection, "/queues/moved")
        self.receiver = self.container.create_receiver(self.connection, "/queues/proton")
        self.container.declare_transaction(self.connection, handler=self)

    def on_transaction_declared(self, event):
        self.transaction = event.transaction
        self.receiver.flow(1)

    def on_message(self, event):
        self.transaction.send(self.sender, Message(body=f"{event.message.body}, retry {self.is_retry}"))
        self.transaction.accept(event.delivery)
        (self.transaction.commit if self.is_retry else self.transaction.abort)()

    def on_transaction_aborted(self, event):
        print("aborted")
        self.is_retry = True
        self.container.declare_transaction(self.connection, handler=self)

    def on_transaction_committed(self, event):
        print("committed")
        self.connection.close()


def transactions():
    connection = connect()
    connection.create_sender("/queues/proton").send(Message(body="order"))
    Container(Transacted()).run()
    print(connection.create_receiver("/queues/moved").receive().body)
    connection.close()


def failover():
    connection = connect()
    sender = connection.create_sender("/queues/replicated-proton")
    receiver = connection.create_receiver("/queues/replicated-proton", credit=0)
    sender.send(Message(body="before", durable=True))
    print("accepted", flush=True)
    sys.stdin.readline()
    sender.send(Message(body="after", durable=True))
    print(receiver.receive().body, receiver.receive().body)
    connection.close()


{"messages": messages, "transactions": transactions, "failover": failover}[scenario]()

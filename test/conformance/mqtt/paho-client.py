"""Exchanges messages through Paho and prints them as JSON. Arguments: PORT tcp|websockets VERSION [CA_FILE]."""
import json
import queue
import sys

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

port, transport, version, *ca_file = sys.argv[1:]
client = mqtt.Client(protocol=int(version), transport=transport)
client.ws_set_options(path="/ws")
if ca_file:
    client.tls_set(ca_file[0])
events = queue.Queue()
client.on_connect = client.on_subscribe = lambda *_: events.put(None)
client.on_message = lambda _client, _data, message: events.put(message)
client.connect("localhost", int(port))
client.loop_start()
events.get(timeout=60)
topic = f"paho/{port}/v{version}.0"
client.subscribe(topic, 2)
events.get(timeout=60)

properties = None
if version == "5":
    properties = Properties(PacketTypes.PUBLISH)
    properties.UserProperty = [("b", "1"), ("a", "2"), ("b", "3")]
received = []
for qos in range(3):
    client.publish(topic, f"qos {qos}", qos, properties=properties).wait_for_publish()
    message = events.get(timeout=60)
    user_properties = message.properties.UserProperty if properties else []
    received.append([message.topic == topic, message.payload.decode(), message.qos, user_properties])
client.disconnect()
client.loop_stop()
print(json.dumps(received))

/** Publishes persistent messages to `amq.topic` as a client of another protocol does: with a routing key and no topic. */
import { SinglePublish, takeContent } from '@warren/broker'
import { ByteWriter, encodeContent } from '@warren/codec'
import { type ExchangeName, MessageRef, type VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { SimBroker } from '../cluster/sim-broker.ts'

const EXCHANGE = 'amq.topic' as ExchangeName

/** Must run in the node's process. Returns whether the message was routed. */
export function publishByKey(host: SimBroker, routingKey: string, payload: string, confirmed: () => void): boolean {
  const { directory } = host
  const records: QueueRecord[] = []
  host.metadata().router.route('/' as VhostName, EXCHANGE, routingKey, () => [], records)
  const writer = new ByteWriter()
  encodeContent({ exchange: EXCHANGE, routingKey, properties: { deliveryMode: 2 }, body: Buffer.from(payload) }, writer)
  const message = new MessageRef()
  takeContent(message, writer.buffer, 0, writer.length)
  const tracker = new SinglePublish((isSafe) => isSafe && !host.isEnded && confirmed())
  const targets = records.map((record) => directory.get(record))
  if (targets.length > 0) directory.dispatcher.publish(targets, targets.length, message, tracker, 0)
  return targets.length > 0
}

/** Stores messages as older versions did, which checked only the top level of the headers. */
import { takeContent } from '@warren/broker'
import { ByteWriter, type ContentParts, encodeContent } from '@warren/codec'
import { MessageRef, type QueueName, type VhostName } from '@warren/kernel'
import type { BrokerCluster } from './broker-cluster.ts'

/** Turns the string header `nested` into a table with the same bytes, which are no valid entries. */
export function damageHeader(bytes: Buffer): Buffer {
  const name = bytes.indexOf('\x06nestedS')
  if (name >= 0) bytes.write('F', name + 7)
  return bytes
}

export async function storeUnchecked(cluster: BrokerCluster, queue: string, parts: Partial<ContentParts>) {
  const { broker, metadata } = cluster.node()
  const writer = new ByteWriter()
  encodeContent({ exchange: '', routingKey: queue, properties: {}, body: Buffer.from('body'), ...parts }, writer)
  const message = new MessageRef()
  takeContent(message, damageHeader(writer.toBuffer()), 0, writer.length)
  const record = metadata.current.queue('/' as VhostName, queue as QueueName)
  if (record === undefined) throw new Error(`no queue ${queue}`)
  broker.directory.dispatcher.publish([broker.queue(record)], 1, message, undefined, 0)
  await cluster.quiet()
}

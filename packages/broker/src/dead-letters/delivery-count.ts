/** How often a message has come back from a consumer, for whoever is given it next (RabbitMQ, Quorum Queues: Poison Message Handling). */
import { type ByteWriter, readAcceptedHeaders, readContentHeaders, rewriteContent } from '@warren/codec'
import { assert } from '@warren/kernel'

const DELIVERY_COUNT = 'x-delivery-count'

/** Writes the content from `start` to `end` of `source` with that count in its headers. */
export function writeWithDeliveryCount(
  source: Buffer,
  start: number,
  end: number,
  count: number,
  writer: ByteWriter,
): void {
  const headers = readContentHeaders(source, start, readAcceptedHeaders)
  assert(headers.ok, 'only well-formed publishes become content')
  const others = headers.value.filter(({ name }) => name !== DELIVERY_COUNT)
  const counted = [...others, { name: DELIVERY_COUNT, value: { type: 'long', value: count } as const }]
  rewriteContent(source, start, end, { headers: counted }, writer)
}

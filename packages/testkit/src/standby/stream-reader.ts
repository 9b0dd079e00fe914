// Reads the drill's stream from its start, to compare the offsets of the two sites.
import { open } from '../clients/index.ts'
import { type LocalNode, until } from '../nodes/index.ts'
import type { ClientFlow } from './client-flow.ts'
import { STREAM } from './protocol-clients.ts'

const WAIT_MS = 60_000
const PREFETCH = 1_000

/** The number of the message at each offset, in the order of the offsets. */
export type StreamContent = ReadonlyMap<number, number>

/** `flow` must be publishing: a new message marks the end of the stream. */
export async function readStream(node: LocalNode, flow: ClientFlow): Promise<StreamContent> {
  const { published } = flow
  const numbers = new Map<number, number>()
  let hasReachedEnd = false

  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  await channel.prefetch(PREFETCH)
  await channel.consume(
    STREAM,
    (message) => {
      if (message === null || hasReachedEnd) return
      const number = Number(message.content.toString())
      numbers.set(message.properties.headers?.['x-stream-offset'], number)
      hasReachedEnd = number > published
      channel.ack(message)
    },
    { arguments: { 'x-stream-offset': 'first' } },
  )

  await until(`${node.name} delivers the whole stream`, () => hasReachedEnd, WAIT_MS)
  await connection.close()
  return numbers
}

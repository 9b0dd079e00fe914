// Named publishers and consumers of one stream, over the stream protocol.
import type { LocalNode } from '../../nodes/index.ts'
import { dataMessage, publishFrame, StreamClient, type StreamFrame, sized, u8, u16 } from '../../streams/index.ts'
import { type NamedPublisher, StreamHistory, streamMessage } from '../histories/stream-history.ts'
import { type Clients, declareQueue, type Workload } from './workload.ts'

const STREAM = 'named-publishers'
const PUBLISHERS = 4
const CONSUMERS = 2
const OK = 1
const CREDIT = 200
/** A publisher sends up to this many frames before it waits for their confirms. */
const FRAMES_MAX = 3
const BODY_START = dataMessage('').length

export class NamedPublishers implements Workload {
  readonly name = 'stream publishers'
  readonly history = new StreamHistory()
  readonly #clients: Clients
  /** Its messages mark the end of the stream for a read from the beginning. */
  readonly #marker = this.history.addPublisher('end', false)

  constructor(clients: Clients) {
    this.#clients = clients
  }

  async start(): Promise<void> {
    await declareQueue(this.#clients.anyNode(), STREAM, { 'x-queue-type': 'stream' })
    for (let i = 1; i <= PUBLISHERS; i += 1) {
      const queriesSequence = i % 2 === 0
      const publisher = this.history.addPublisher(`${queriesSequence ? 'resuming' : 'resending'}-${i}`, queriesSequence)
      const succeeded = this.#clients.watch(publisher.name)
      this.#clients.repeat((node, isDue) =>
        withClient(node, (client) => this.#publish(client, publisher, isDue, succeeded)),
      )
    }
    for (let i = 1; i <= CONSUMERS; i += 1) this.#startConsumer(`consumer-${i}`)
  }

  readBack(): Promise<void> {
    return withClient(this.#clients.anyNode(), async (client) => {
      const marker = this.#marker
      await succeed(client.request('declarePublisher', u8(0), marker.name, STREAM))
      const first = marker.confirmed + 1
      send(client, marker, first, marker.sent + 2 - first)
      await awaitConfirms(client, marker, marker.sent + 1 - first)
      await succeed(client.subscribe(0, STREAM, 'first', CREDIT))
      const stored: string[] = []
      for (let isAtEnd = false; !isAtEnd;) {
        const { offset, messages } = await nextChunk(client)
        this.history.chunkReceived(offset, stored.length)
        if (offset !== stored.length) throw new Error(`offset ${offset} follows ${stored.length} messages`)
        stored.push(...messages)
        isAtEnd = messages.includes(streamMessage(marker, marker.sent))
      }
      this.history.stored = stored
    })
  }

  async #publish(
    client: StreamClient,
    publisher: NamedPublisher,
    isDue: () => boolean,
    succeeded: () => void,
  ): Promise<void> {
    const { random } = this.#clients
    await succeed(client.request('declarePublisher', u8(0), publisher.name, STREAM))
    let next = publisher.confirmed + 1
    if (publisher.queriesSequence) {
      const response = await succeed(client.request('querySequence', publisher.name, STREAM))
      const sequence = Number(Reflect.get(response, 'sequence'))
      this.history.sequenceQueried(publisher, sequence)
      next = sequence + 1
    }
    while (!isDue()) {
      const first = next
      for (let frames = 1 + random.below(FRAMES_MAX); frames > 0; frames -= 1) {
        const count = await this.#clients.nextBurst()
        if (count > 0) send(client, publisher, next, count)
        next += count
      }
      // A publisher that leaves without its confirms has messages to send again, also without a fault.
      if (isDue()) return
      await awaitConfirms(client, publisher, next - first)
      if (next > first) succeeded()
    }
  }

  #startConsumer(name: string): void {
    const succeeded = this.#clients.watch(name)
    let next = 0
    this.#clients.repeat((node, isDue) =>
      withClient(node, async (client) => {
        await succeed(client.subscribe(0, STREAM, next, CREDIT))
        while (!isDue()) {
          const { offset, messages } = await nextChunk(client)
          this.history.chunkReceived(offset, next)
          for (const [i, message] of messages.entries()) this.history.delivered(offset + i, message)
          next = offset + messages.length
          succeeded()
        }
      }),
    )
  }
}

async function withClient(node: LocalNode, use: (client: StreamClient) => Promise<void>): Promise<void> {
  const client = StreamClient.connect(node.port('stream'), node.options.address)
  try {
    await succeed(client.logIn())
    await use(client)
  } finally {
    client.destroy()
  }
}

async function succeed(request: Promise<StreamFrame['fields']>): Promise<StreamFrame['fields']> {
  const response = await request
  if (response.code !== OK) throw new Error(`a stream request failed with code ${response.code}`)
  return response
}

function send(client: StreamClient, publisher: NamedPublisher, first: number, count: number): void {
  const ids = Array.from({ length: count }, (_, i) => first + i)
  publisher.sent = Math.max(publisher.sent, first + count - 1)
  client.write(
    publishFrame(
      0,
      ids.map((id) => [id, sized(dataMessage(streamMessage(publisher, id)))]),
    ),
  )
}

async function awaitConfirms(client: StreamClient, publisher: NamedPublisher, count: number): Promise<void> {
  for (let left = count; left > 0;) {
    const { ids = [] } = await expectFrame(client, 'confirm')
    publisher.confirmed = Math.max(publisher.confirmed, ...ids.map(Number))
    left -= ids.length
  }
}

async function nextChunk(client: StreamClient): Promise<{ offset: number; messages: string[] }> {
  const { offset, messages } = await expectFrame(client, 'deliver')
  client.send('credit', u8(0), u16(1))
  return { offset, messages: messages.map((message) => message.slice(BODY_START)) }
}

/** Any other frame, such as PublishError or MetadataUpdate, makes the client reconnect. */
async function expectFrame(client: StreamClient, expected: StreamFrame['command']): Promise<StreamFrame['fields']> {
  const { command, fields } = await client.take(() => true)
  if (command !== expected) throw new Error(`received ${command} instead of ${expected}`)
  return fields
}

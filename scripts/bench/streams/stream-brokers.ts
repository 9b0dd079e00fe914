// Warren and RabbitMQ under a stream protocol load.
import { freePort, startCluster } from '@warren/testkit/nodes'
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import {
  dataMessage,
  type PublishedEntry,
  publishFrame,
  STREAM_COMMANDS,
  StreamClient,
  sized,
  streamFrame,
  u8,
  u16,
} from '@warren/testkit/streams'
import { LoadSocket, MESSAGES_PER_WRITE, type PublishLoad, STREAM, type StreamSystem } from './load.ts'

/** Reaches the count of a Confirm frame and the record count of a Deliver frame. Both frames are longer. */
const HEAD_BYTES = 17
const CREDIT = 100

export async function startWarren(): Promise<StreamSystem> {
  const cluster = await startCluster(1, { joined: false, protocols: ['stream'] })
  const node = cluster.node(1)
  const loads = loadsOn(node.port('stream'))
  return { name: 'Warren', processId: node.processId, amqpUri: node.uri, ...loads, stop: () => cluster.close() }
}

export async function startRabbitmq(): Promise<StreamSystem> {
  const port = await freePort()
  const { first, stop } = await startRabbitmqCluster('streams', 1, undefined, {
    plugins: ['rabbitmq_stream'],
    settings: [`stream.listeners.tcp.1 = 127.0.0.1:${port}`],
  })
  return { name: `RabbitMQ ${first.release}`, processId: first.processId, amqpUri: first.uri, ...loadsOn(port), stop }
}

export function loadsOn(port: number): Pick<StreamSystem, 'reset' | 'publish' | 'replay'> {
  return {
    async reset() {
      const { client } = await logIn(port)
      await client.request('delete', STREAM)
      await client.request('create', STREAM, {})
      client.destroy()
    },
    publish: (load) => publish(port, load),
    replay: (messages) => replay(port, messages),
  }
}

export async function logIn(port: number): Promise<{ client: StreamClient; connection: LoadSocket }> {
  const connection = new LoadSocket(port)
  const client: StreamClient = new StreamClient({
    write: (bytes) => connection.socket.write(bytes),
    close: () => connection.socket.destroy(),
    wait: () =>
      connection.until<void>((done) => {
        connection.onBytes = (bytes) => done(client.receive(bytes))
      }),
  })
  await client.logIn()
  return { client, connection }
}

async function publish(port: number, load: PublishLoad): Promise<number> {
  const { client, connection } = await logIn(port)
  await client.request('declarePublisher', u8(0), '', STREAM)
  const entry = sized(dataMessage(Buffer.alloc(load.messageBytes, 'x')))
  const entries = Array.from({ length: MESSAGES_PER_WRITE }, (_, id): PublishedEntry => [id, entry])
  return connection.publish(publishFrame(0, entries), load, (confirmed) => {
    connection.onBytes = frameHeads('confirm', (head) => confirmed(head.readUInt32BE(9)))
  })
}

async function replay(port: number, messages: number): Promise<number> {
  const { client, connection } = await logIn(port)
  await client.subscribe(0, STREAM, 'first', 0)
  const credit = (chunks: number): unknown => connection.socket.write(streamFrame('credit', [u8(0), u16(chunks)]))
  let [received, chunks] = [0, 0]
  await connection.until<void>((done) => {
    connection.onBytes = frameHeads('deliver', (head) => {
      received += head.readUInt32BE(13)
      chunks += 1
      if (chunks % (CREDIT / 2) === 0) credit(CREDIT / 2)
      if (received >= messages) done()
    })
    credit(CREDIT)
  })
  client.destroy()
  return received
}

/** Passes on the first bytes of each frame and skips the rest. Any other command ends the benchmark. */
export function frameHeads(command: 'confirm' | 'deliver', take: (head: Buffer) => void): (bytes: Buffer) => void {
  const head = Buffer.alloc(HEAD_BYTES)
  let [filled, skipped] = [0, 0]
  return (bytes) => {
    let at = skipped
    while (at < bytes.length) {
      const copied = bytes.copy(head, filled, at, at + HEAD_BYTES - filled)
      at += copied
      filled += copied
      if (filled < HEAD_BYTES) break
      const received = STREAM_COMMANDS[head.readUInt16BE(4)]
      if (received !== command) throw new Error(`expected ${command}, received ${received}`)
      filled = 0
      at += 4 + head.readUInt32BE() - HEAD_BYTES
      take(head)
    }
    skipped = at - bytes.length
  }
}

// Warren and RabbitMQ under a stream protocol load.
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort, runPerf, startCluster } from '@warren/testkit/nodes'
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
import { BUSY, type Latency, LoadSocket, type PublishLoad, STREAM, type StreamSystem } from './load.ts'

/** Reaches the count of a Confirm frame and the record count of a Deliver frame. Both frames are longer. */
const HEAD_BYTES = 17
const CREDIT = 100

export async function startWarren(): Promise<StreamSystem> {
  const cluster = await startCluster(1, { joined: false, protocols: ['stream'] })
  const node = cluster.node(1)
  const loads = loadsOn(node.port('stream'), node.uri)
  return { name: 'Warren', processId: node.processId, ...loads, stop: () => cluster.close() }
}

export async function startRabbitmq(): Promise<StreamSystem> {
  const port = await freePort()
  const { first, stop } = await startRabbitmqCluster('streams', 1, undefined, {
    plugins: ['rabbitmq_stream'],
    settings: [`stream.listeners.tcp.1 = 127.0.0.1:${port}`],
  })
  return { name: `RabbitMQ ${first.release}`, processId: first.processId, ...loadsOn(port, first.uri), stop }
}

export function loadsOn(port: number, amqpUri: string): Omit<StreamSystem, 'name' | 'processId' | 'stop'> {
  return {
    amqpUri,
    async reset() {
      const { client } = await logIn(port)
      await client.request('delete', STREAM)
      await client.request('create', STREAM, {})
      client.destroy()
    },
    publish: (load) => publish(port, load),
    replay: (messages) => replay(port, messages),
    queueLatency: (seconds) => queueLatency(amqpUri, seconds),
    keepBusy: (isOver) => keepBusy(port, isOver),
  }
}

async function logIn(port: number): Promise<{ client: StreamClient; connection: LoadSocket }> {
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
  return connection.publish(frameOf(0, load), load, (confirmed) => countConfirms(connection, confirmed))
}

async function keepBusy(port: number, isOver: () => boolean): Promise<number> {
  const { client, connection } = await logIn(port)
  const frames: Buffer[] = []
  for (let id = 0; id < BUSY.streams; id += 1) {
    await client.request('create', `busy-${id}`, {}) // A stream from an earlier sample is used again.
    await client.request('declarePublisher', u8(id), '', `busy-${id}`)
    frames.push(frameOf(id, BUSY))
  }
  let [sent, confirmed] = [0, 0]
  countConfirms(connection, (count) => {
    confirmed += count
  })
  const startMs = performance.now()
  // The streams take turns, as independent publishers would.
  for (let turn = 0; !isOver(); await sleep(1)) {
    for (; turn < ((performance.now() - startMs) / BUSY.intervalMs) * BUSY.streams; turn += 1) {
      if (sent - confirmed > BUSY.unconfirmedMax) continue
      connection.socket.write(frames[turn % BUSY.streams] as Buffer)
      sent += BUSY.messagesPerFrame
    }
  }
  client.destroy()
  return confirmed
}

async function queueLatency(uri: string, seconds: number): Promise<Latency> {
  const queue = ['--queue', 'beside', '--durable', '--persistent', '--confirm', '200', '--rate', '2000']
  const { confirmLatencyMs } = await runPerf(['--uri', uri, ...queue, '--time', String(seconds)]).done
  if (!confirmLatencyMs) throw new Error('the queue confirmed no message during the sample')
  return confirmLatencyMs
}

function frameOf(publisherId: number, load: Pick<PublishLoad, 'messageBytes' | 'messagesPerFrame'>): Buffer {
  const entry = sized(dataMessage(Buffer.alloc(load.messageBytes, 'x')))
  const entries = Array.from({ length: load.messagesPerFrame }, (_, id): PublishedEntry => [id, entry])
  return publishFrame(publisherId, entries)
}

/** Reports the number of confirmed messages in each read. */
function countConfirms(connection: LoadSocket, confirmed: (count: number) => void): void {
  let count = 0
  const parse = frameHeads('confirm', (head) => {
    count += head.readUInt32BE(9)
  })
  connection.onBytes = (bytes) => {
    count = 0
    parse(bytes)
    confirmed(count)
  }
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
function frameHeads(command: 'confirm' | 'deliver', take: (head: Buffer) => void): (bytes: Buffer) => void {
  const head = Buffer.alloc(HEAD_BYTES)
  let [filled, skipped] = [0, 0]
  return (bytes) => {
    let at = skipped
    while (at < bytes.length) {
      for (; filled < HEAD_BYTES && at < bytes.length; filled += 1, at += 1) head[filled] = bytes[at] as number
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

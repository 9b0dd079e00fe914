/** Stream protocol clients of in-memory brokers on virtual time. */
import { StreamClient, type StreamLogin, sized, u8 } from '@warren/testkit/streams'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { TestTransport } from '../../amqp/test-support/test-transport.ts'
import { DEFAULT_STREAM_PROTOCOL_CONFIG, type StreamProtocolConfig } from '../src/config.ts'
import { streamProtocol } from '../src/index.ts'

/** A wait lets this much virtual time pass before it fails. */
const WAIT_MS = 30_000

export class MemoryClient extends StreamClient {
  readonly transport: TestTransport
  readonly #cluster: BrokerCluster

  constructor(cluster: BrokerCluster, node = 'a', config: Partial<StreamProtocolConfig> = {}, facts = {}) {
    const transport = new TestTransport(cluster.time)
    Object.assign(transport.facts, facts)
    const protocol = streamProtocol({ ...DEFAULT_STREAM_PROTOCOL_CONFIG, ...config })
    const connection = protocol.accept(transport, cluster.node(node).broker)
    super({
      write(bytes) {
        const chunk = Buffer.from(bytes)
        connection.receive(chunk, chunk.length)
        chunk.fill(0xee) // The listener reuses its buffer too.
      },
      wait: () => this.#wait(),
      close: () => transport.destroy(),
    })
    transport.closed = () => {
      this.receive(transport.take())
      this.isClosed = true
      connection.transportClosed()
    }
    this.transport = transport
    this.#cluster = cluster
  }

  /** Takes all frames that arrive without time passing, as `[command, fields]`. */
  async drain() {
    await this.#cluster.quiet()
    this.receive(this.transport.take())
    return this.frames.splice(0).map(({ command, fields }) => [command, fields] as const)
  }

  async #wait(): Promise<void> {
    await this.#cluster.quiet()
    for (let waitedMs = 0; waitedMs < WAIT_MS; waitedMs += 500) {
      const bytes = this.transport.take()
      this.receive(bytes)
      if (bytes.length > 0 || this.isClosed) return
      await this.#cluster.pass(500)
    }
    throw new Error(`no further frame after ${JSON.stringify(this.frames)}`)
  }
}

export async function open(cluster: BrokerCluster, node = 'a', login: StreamLogin = {}, config = {}) {
  const client = new MemoryClient(cluster, node, config)
  await client.logIn(login)
  return client
}

/** The stream `s`, led by the first node, and a client there with publisher 0. */
export async function withStream({ nodes = ['a'], settings = {}, broker = {}, config = {}, name = '' } = {}) {
  const cluster = await BrokerCluster.open(nodes, broker)
  const client = await open(cluster, nodes[0], {}, config)
  await client.request('create', 's', settings)
  await client.request('declarePublisher', u8(0), name, 's')
  return { cluster, client }
}

export const entries = (...ids: number[]) => ids.map((id) => [id, sized(`m${id}`)] as const)

// A Warren node in the test's process. Its time passes only when a case waits, so a stall cannot change a transcript.
import { Socket } from 'node:net'
import { AMQP_0_9_1 } from '@warren/amqp'
import { RawClient, type Received } from '@warren/testkit/clients'
import { BrokerCluster } from '../../../packages/amqp/test-support/broker-cluster.ts'
import { TestTransport } from '../../../packages/amqp/test-support/test-transport.ts'
import type { Target } from './target.ts'

/** Each case needs its own target, because the case advances the node's clock. */
export async function virtualTarget(quietMs: number): Promise<Target> {
  const cluster = await BrokerCluster.open(['a'])
  return {
    name: 'warren',
    clock: { nowMs: () => cluster.time.nowMs(), pass: (ms) => cluster.pass(ms) },
    quietMs,
    connect: async (options) => new InProcessClient(cluster, options),
    control: ({ command }) => Promise.reject(new Error(`${command}: a node on virtual time has no control port`)),
  }
}

class InProcessClient extends RawClient {
  readonly #cluster: BrokerCluster
  readonly #transport: TestTransport
  readonly #connection: ReturnType<typeof AMQP_0_9_1.accept>
  /** This socket is never connected. Its events pass the broker's output to the parser of `RawClient`. */
  readonly #socket: Socket

  constructor(cluster: BrokerCluster, options?: { readonly answersClose?: boolean }) {
    const socket = new Socket()
    super(socket, options)
    this.#socket = socket
    this.#cluster = cluster
    this.#transport = new TestTransport(cluster.time)
    this.#connection = AMQP_0_9_1.accept(this.#transport, cluster.node('a').broker)
    this.#transport.closed = () => {
      this.isClosed = true
      this.#connection.transportClosed(undefined)
    }
  }

  override bytes(bytes: Uint8Array): void {
    if (!this.isClosed) this.#connection.receive(Buffer.from(bytes), bytes.length)
  }

  /** Needs no timeout: an idle broker has sent all its responses. */
  override async next(channel: number | undefined): Promise<Received | undefined> {
    await this.#cluster.quiet()
    this.#readOutput()
    return super.next(channel, 0)
  }

  override rest(): readonly Received[] {
    this.#readOutput()
    return super.rest()
  }

  override destroy(): void {
    this.#transport.destroy()
    super.destroy()
  }

  #readOutput(): void {
    const bytes = this.#transport.take()
    if (bytes.length > 0) this.#socket.emit('data', bytes)
  }
}

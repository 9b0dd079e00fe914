/** Connects a `TestClient` to a broker in memory. */
import type { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { TestTransport } from '../../amqp/test-support/test-transport.ts'
import { amqp10Protocol } from '../src/index.ts'
import { TestClient } from './test-client.ts'

const CONFIG = {
  sessionsMax: 64,
  linksMax: 256,
  defaultVhost: '/',
  anonymousLogin: { user: 'guest', password: 'guest' },
}
const protocol = amqp10Protocol(CONFIG)

export function connectRaw(cluster: BrokerCluster, node = 'a', config = undefined) {
  const transport = new TestTransport(cluster.time)
  const own = config === undefined ? protocol : amqp10Protocol({ ...CONFIG, ...config })
  const connection = own.accept(transport, cluster.node(node).broker)
  transport.closed = () => connection.transportClosed()
  const client = new TestClient({
    write(bytes) {
      if (transport.isEnded || transport.isDestroyed) return
      // The chunk is overwritten afterwards, as a socket's buffer is.
      const chunk = Buffer.concat([bytes, Buffer.alloc(16, 0xee)])
      connection.receive(chunk, bytes.length)
      chunk.fill(0xdd)
    },
    async read() {
      await cluster.quiet()
      return transport.take()
    },
    destroy: () => transport.destroy(),
  })
  return Object.assign(client, { transport })
}

export function connect(cluster: BrokerCluster, node = 'a', login = {}) {
  return connectRaw(cluster, node).logIn(login)
}

/** Three nodes, of which c leads the queue `q`, and the stages of a stall as the brokers see them. */
import { type PlainTable, plainToTable } from '@warren/codec'
import { fake } from '@warren/fakes'
import type { NodeId, QueueName, VhostName } from '@warren/kernel'
import type { Command } from '@warren/model'
import { BrokerCluster } from './broker-cluster.ts'
import { consumeOf, type LoginOptions, type TestClient } from './test-client.ts'

const NODES = ['a', 'b', 'c'] as NodeId[]

export async function openStalling({ table = {}, ...facts }: { table?: PlainTable } = {}) {
  const cluster = await BrokerCluster.open(NODES)
  const flags = { durable: true, exclusive: false, autoDelete: false, serverNamed: false }
  const queue = { vhost: '/', name: 'q', ...flags, arguments: plainToTable(table), leader: 'c', mirrors: [] }
  await cluster.commit(fake<Command>({ kind: 'declareQueue', ...queue, ...facts }))

  const peersOf = (node: string) => NODES.filter((peer) => peer !== node)
  const declare = (kind: 'nodeUnreachable' | 'nodeReturned' | 'nodeDown', node: string) =>
    cluster.commit(fake<Command>({ kind, node, incarnation: 1, returns: 0 }))
  const client = async (node: string, login?: LoginOptions): Promise<TestClient> => {
    const opened = await cluster.open(node, login)
    await opened.channel(1)
    return opened
  }
  return {
    cluster,
    declare,
    client,
    hasQueue: () => cluster.node('b').metadata.current.queue('/' as VhostName, 'q' as QueueName) !== undefined,
    async consumer(node: string, options: Parameters<typeof consumeOf>[2] = {}, login?: LoginOptions) {
      const opened = await client(node, login)
      await opened.call(1, consumeOf('q', 't', options))
      return opened
    },
    async publish(body: string) {
      const publisher = await client('b')
      publisher.publish(1, 'q', body)
      await cluster.quiet()
    },
    async stall(node: NodeId) {
      for (const peer of peersOf(node)) cluster.network.break(node, peer)
      await cluster.pass(1000)
      await declare('nodeUnreachable', node)
    },
    async resume(node: NodeId) {
      for (const peer of peersOf(node)) cluster.network.connect(node, peer)
      await cluster.pass(500)
      await declare('nodeReturned', node)
      await cluster.pass(1000)
    },
  }
}

/** Lets time pass in the steps in which a broker counts its waits. */
export async function passSlowly(cluster: BrokerCluster, ms: number): Promise<void> {
  for (let passedMs = 0; passedMs < ms; passedMs += 50) {
    cluster.time.advance(50)
    if (passedMs % 500 === 0) await cluster.quiet()
  }
  await cluster.quiet()
}

/** The bodies of the client's new deliveries, and the kinds of its other methods. */
export async function eventsOf(client: TestClient): Promise<readonly string[]> {
  return (await client.all()).map(({ method, body }) => (method.kind === 'basic.deliver' ? `${body}` : method.kind))
}

/** Runs the scenarios that all protocols share over AMQP 0-9-1. */
import { ReplyCode } from '@warren/codec'
import { toAmqpError } from '@warren/session'
import type { ScenarioClient, ScenarioLogin } from '../../session/test-support/scenario-driver.ts'
import { runScenarios } from '../../session/test-support/scenarios.ts'
import type { BrokerCluster } from '../test-support/broker-cluster.ts'
import { consumeOf, queueDeclare, type Received, startOk } from '../test-support/test-client.ts'

const EVENTS: Readonly<Record<string, string>> = {
  'basic.return': 'returned',
  'basic.cancel': 'cancelled',
  'connection.blocked': 'blocked',
  'connection.unblocked': 'unblocked',
}

async function connect(cluster: BrokerCluster, node: string, login: ScenarioLogin): Promise<ScenarioClient> {
  const client = cluster.connect(node)
  client.bytes(Buffer.from('AMQP\0\0\x09\x01', 'latin1'))
  client.send(0, startOk(login))
  client.send(0, { kind: 'connection.tune-ok', channelMax: 2, frameMax: 4_096, heartbeat: 0 })
  client.send(0, { kind: 'connection.open', virtualHost: login.vhost })
  client.send(1, { kind: 'channel.open' }, { kind: 'confirm.select', noWait: true })
  await cluster.quiet()
  const unconfirmed = new Set<number>()
  let published = 0
  const eventsOf = ({ method, body }: Received): readonly string[] => {
    if (method.kind === 'basic.deliver') return [`${method.redelivered ? 'redelivered' : 'delivered'} ${body}`]
    if (method.kind === 'channel.close' || method.kind === 'connection.close')
      return [method.replyCode === ReplyCode.connectionForced ? 'closed' : method.replyText]
    if (method.kind !== 'basic.ack' && method.kind !== 'basic.nack') return [EVENTS[method.kind] ?? []].flat()
    const { deliveryTag, multiple } = method
    const settled = [...unconfirmed].filter((seqNo) => (multiple ? seqNo <= deliveryTag : seqNo === deliveryTag))
    for (const seqNo of settled) unconfirmed.delete(seqNo)
    return settled.map((seqNo) => `${method.kind === 'basic.ack' ? 'confirmed' : 'rejected'} ${seqNo}`)
  }
  return {
    declare: (queue) => client.send(1, queueDeclare(queue, { durable: true })),
    publish(queue, body) {
      published += 1
      unconfirmed.add(published)
      client.publish(1, queue, body, { mandatory: true, frameMax: 4_096, properties: { deliveryMode: 2 } })
    },
    subscribe: (queue, prefetchCount) =>
      client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: false }, consumeOf(queue, queue)),
    ack: (deliveryTag) => client.send(1, { kind: 'basic.ack', deliveryTag, multiple: false }),
    async beginTransaction() {
      client.send(2, { kind: 'channel.open' }, { kind: 'tx.select' })
      await cluster.quiet()
      return {
        publish: (queue, body) => client.publish(2, queue, body),
        commit: () => client.send(2, { kind: 'tx.commit' }),
      }
    },
    disconnect: () => client.vanish(),
    events: async () => (await client.all()).flatMap(eventsOf),
  }
}

runScenarios({ connect, shown: (error) => toAmqpError(error).text })

/** Runs the scenarios that all protocols share over STOMP. */
import { toAmqpError } from '@warren/session'
import type { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import type { ScenarioClient, ScenarioLogin } from '../../session/test-support/scenario-driver.ts'
import { runScenarios } from '../../session/test-support/scenarios.ts'
import { type ReceivedFrame, StompClient } from '../test-support/stomp-client.ts'

const EVENTS: Readonly<Record<string, string>> = {
  connection_forced: 'closed',
  'Server cancelled subscription': 'cancelled',
}

async function connect(cluster: BrokerCluster, node: string, login: ScenarioLogin): Promise<ScenarioClient> {
  const client = new StompClient(cluster, { node })
  client.send('CONNECT', { 'accept-version': '1.2', login: login.user, passcode: login.password, host: login.vhost })
  await cluster.quiet()
  const ackIds: string[] = []
  let published = 0
  const eventsOf = ({ command, headers, body }: ReceivedFrame): readonly string[] => {
    if (command === 'CONNECTED') return []
    if (command === 'RECEIPT') return [`confirmed ${headers['receipt-id']}`]
    if (headers.message === 'Message rejected') return [`rejected ${headers['receipt-id']}`]
    if (command === 'ERROR') return [EVENTS[headers.message] ?? body.trim()]
    ackIds.push(headers.ack)
    return [`${headers.redelivered === 'true' ? 'redelivered' : 'delivered'} ${body}`]
  }
  return {
    // A SEND declares its queue at once, even if its transaction is aborted.
    declare(queue) {
      client.send('BEGIN', { transaction: 't' }).send('SEND', { destination: `/queue/${queue}`, transaction: 't' })
      client.send('ABORT', { transaction: 't' })
    },
    publish(queue, body) {
      published += 1
      client.send('SEND', { destination: `/amq/queue/${queue}`, persistent: true, receipt: published }, body)
    },
    subscribe(queue, prefetch) {
      const headers = { id: queue, destination: `/amq/queue/${queue}`, 'prefetch-count': prefetch }
      client.send('SUBSCRIBE', { ...headers, ack: 'client-individual' })
    },
    ack: (tag) => client.send('ACK', { id: ackIds[tag - 1] }),
    async beginTransaction() {
      client.send('BEGIN', { transaction: 't' })
      return {
        publish: (queue, body) => client.send('SEND', { destination: `/amq/queue/${queue}`, transaction: 't' }, body),
        commit: () => client.send('COMMIT', { transaction: 't' }),
      }
    },
    disconnect: () => client.vanish(),
    events: async () => (await client.frames()).flatMap(eventsOf),
  }
}

runScenarios({ connect, shown: (error) => toAmqpError(error).text, hiddenEvents: ['returned', 'blocked', 'unblocked'] })

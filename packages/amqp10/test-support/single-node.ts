/** One broker in memory with the queue `q` and a client that has begun a session, and views of the broker's frames. */
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { connect } from './connect.ts'
import { described, type TestClient } from './test-client.ts'

export const Q = '/queues/q'
/** A frame with this handle is a session error, because no test attaches that many links. */
export const UNATTACHED_HANDLE = 9
const FLOW_FIELDS = [
  'nextIncomingId',
  'window',
  'nextOutgoingId',
  'outgoingWindow',
  'handle',
  'deliveryCount',
  'credit',
]

export async function singleNode({ config = {}, login = {}, queueArguments = {} } = {}) {
  const cluster = await BrokerCluster.open(['a'], config)
  const { broker, metadata } = cluster.node()
  const client = await connect(cluster, 'a', login)
  const admin = await connect(cluster)
  await admin.manage('PUT', Q, { arguments: queueArguments })
  const { serial } = broker.listConnections()[0]

  return {
    cluster,
    broker,
    client,
    admin,
    queues: () => [...metadata.current.queues()],
    readyCount: async () => (await admin.manage('GET', Q))[1].message_count,
    connectionFacts: () => broker.listConnections().find((facts) => facts.serial === serial),
    sessionFacts: () => broker.listSessions(serial)[0],
    /** Publishes to `q` from the other connection. */
    async fill(...messages) {
      const sender = admin.sender(Q)
      for (const message of messages) admin.send(sender, message)
      await admin.events()
    },
  }
}

/** Waits for the broker's answer to an attach, and discards the events so far. */
export async function attached(client: TestClient, handle: number): Promise<number> {
  await client.events()
  return handle
}

/** A list of fields, given by their indexes. */
export const fieldList = (byIndex) => Object.assign([], byIndex)
export const framesNamed = (client: TestClient, name: string) => client.frames.filter((frame) => frame.name === name)
export const lastFields = (client: TestClient, name: string) => framesNamed(client, name).at(-1).fields

export function flowsOf(client: TestClient) {
  return framesNamed(client, 'flow').map(({ fields }) =>
    Object.fromEntries(FLOW_FIELDS.map((name, at) => [name, fields[at]])),
  )
}

/** Declares a transaction on a new coordinator link, and discards the events so far. */
export async function declareTransaction(client: TestClient) {
  const coordinator = await attached(client, client.sender(described('coordinator')))
  client.send(coordinator, { value: described('declare') })
  await client.events()
  const id = Buffer.from(lastFields(client, 'disposition')[4].declared[0], 'latin1')

  return {
    coordinator,
    state: (outcome = undefined) => described('transactionalState', [id, outcome && described(outcome)]),
    commit: () => client.send(coordinator, { value: described('discharge', [id, false]) }),
    rollBack: () => client.send(coordinator, { value: described('discharge', [id, true]) }),
  }
}

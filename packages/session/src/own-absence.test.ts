import { expect, test, vi } from 'vitest'
import { startBroker } from '../test-support/scripted-broker.ts'
import { openScripted, STREAM } from '../test-support/scripted-node.ts'
import { OwnAbsence } from './own-absence.ts'

const CLOSED = ['closed: the node was unreachable, and other nodes have taken over', 'destroyed']
const UNREACHABLE = { kind: 'nodeUnreachable', node: 'a', incarnation: 1, returns: 0 }

function effectsOfAbsence({ node, client }, incarnation = 1) {
  const absence = new OwnAbsence({ ...node.context, incarnation }, new Map([[1, client.connection]]))
  node.service.addNode('b')
  node.service.commit(UNREACHABLE)
  absence.onEvents([])
  absence.closeSelected([])
  return node.run()
}

test.each([
  ['local', true, []],
  ['remote', false, []],
  ['remote', true, CLOSED],
  ['stream', false, CLOSED],
])('a consumer of a %s queue (exclusive: %s) has the outcome %j (ABSENCE-6)', (kind, exclusive, effects) => {
  const opened = openScripted(kind === 'stream' ? STREAM : {})
  opened.queue.kind = kind
  opened.consume('q', { exclusive, prefetch: 1 })

  expect(effectsOfAbsence(opened)).toEqual(effects)
})

test.each([
  ['its own', 1, CLOSED],
  ['an earlier', 2, []],
])(
  'a client of the stream protocol is closed only for the absence of its own incarnation: %s',
  (_, incarnation, effects) => {
    const opened = openScripted(STREAM)
    opened.channel.streams.locate(['q'], () => {})

    expect(effectsOfAbsence(opened, incarnation)).toEqual(effects)
  },
)

test.each([
  ['during', CLOSED],
  ['before', []],
])('a snapshot lacks an exclusive queue that was deleted %s the absence: %j', (when, effects) => {
  const { node, client, channel } = openScripted()
  const absence = new OwnAbsence(node.context, new Map([[1, client.connection]]))
  channel.declareQueue({ queue: 'lock', durable: false, exclusive: true, autoDelete: false, arguments: [] }, () => {})
  node.run()
  node.service.addNode('b')

  node.service.commit({ kind: 'deleteQueue', vhost: '/', name: 'lock', force: true })
  if (when === 'before') absence.onRestored()
  node.service.commit(UNREACHABLE)
  absence.onRestored()
  absence.closeSelected([])

  expect(node.run()).toEqual(effects)
})

test.each(['events', 'a snapshot'])(
  'a broker that learns of its absence from %s closes the clients with unique ids once',
  async (source) => {
    const declaredUnreachable = vi.fn()
    class Extension {
      declaredUnreachable = declaredUnreachable
    }
    const { service, connect, run, logged } = await startBroker({ extensions: [Extension] })
    connect().open()
    const named = connect()
    named.connection.uniqueId = 'id'
    named.open()
    run()
    service.addNode('b')

    if (source !== 'events') service.eventListeners.clear()
    service.commit(UNREACHABLE)
    if (source !== 'events') for (const restored of service.restoreListeners) restored(service.current)
    service.addExchange('later', 'direct')

    expect(run().filter((effect) => CLOSED.includes(effect))).toEqual(CLOSED)
    expect(declaredUnreachable).toHaveBeenCalledTimes(1)
    expect(logged('node was declared unreachable')).toMatchObject([{ closed: 1, kept: 1 }])
  },
)

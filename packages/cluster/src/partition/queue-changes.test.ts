// Queues that are changed in place on the side of a partition that loses.
import type { QueueName, VhostName } from '@warren/kernel'
import { type Command, FEATURE_FLAG_NAMES, type QueueRecord } from '@warren/model'
import { beforeEach, expect, test } from 'vitest'
import { TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

const vhost = '/' as VhostName
const LIMITED: QueueRecord['arguments'] = [{ name: 'x-max-length', value: { type: 'long', value: 10 } }]
const QUORUM: QueueRecord['arguments'] = [{ name: 'x-queue-type', value: { type: 'longstr', value: 'quorum' } }]

let cluster: TestCluster
let loser: TestNode
let winner: TestNode

/** The loser leads the queues `orders` and `other`, which both sides know. */
function part(featureFlags = FEATURE_FLAG_NAMES): void {
  cluster = new TestCluster({ handling: { kind: 'autoheal' }, featureFlags })
  ;[loser, winner] = cluster.running('a', 'b') as [TestNode, TestNode]
  cluster.restarts = true
  declare('orders', LIMITED)
  declare('other')
  winner.connections = 3
  cluster.network.cut(loser.id, winner.id)
  cluster.network.cut(winner.id, loser.id)
  cluster.until(() => [loser, winner].every(({ service }) => service.current.apart.length > 0), 'both run alone')
  cluster.until(() => queue('orders')?.state === 'down', 'the winner knows that the loser is down')
}

function heal(): void {
  cluster.network.heal()
  cluster.until(() => winner.service.current.member(loser.id)?.running === true, 'the loser has rejoined')
  cluster.run(1000)
  expect(loser.service.current.hash()).toBe(winner.service.current.hash())
}

function commit(command: object, node = loser): void {
  expect(node.commit(command as Command)).toMatchObject({ ok: true })
}

function declare(name: string, table: QueueRecord['arguments'] = []): void {
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  commit({ kind: 'declareQueue', vhost, name, ...flags, arguments: table, leader: loser.id, mirrors: [] })
}

function changing(from: string, name: string, fields: object = {}): Command {
  const { uid } = queue(from, loser) as QueueRecord
  return { kind: 'changeQueue', uid, name: name as QueueName, arguments: [], forgets: false, ...fields }
}

function queue(name: string, node = winner): QueueRecord | undefined {
  return node.service.current.queue(vhost, name as QueueName)
}

function names(): readonly string[] {
  const queues = [...winner.service.current.queues()]
  return queues.map(({ name, former }) => [name, ...(former?.names ?? [])].join(' ')).sort()
}

function binding(kind: 'bind' | 'unbind', name: string, routingKey: string): object {
  return { kind, vhost, source: 'amq.direct', destination: { kind: 'queue', name }, routingKey, arguments: [] }
}

beforeEach(() => part())

test('a queue keeps its new name, its new arguments and all its former names', () => {
  const uid = queue('orders')?.uid
  commit(changing('orders', 'second'))
  commit(changing('second', 'third'))
  heal()
  expect(names()).toEqual(['other', 'third orders second'])
  expect(queue('third')).toMatchObject({ uid, state: 'running', arguments: [], former: { declarations: [LIMITED] } })
})

test.each([false, true])('a queue declared and renamed there is merged with its bindings (forget: %s)', (forgets) => {
  declare('new', LIMITED)
  commit(binding('bind', 'new', 'key'))
  commit(changing('new', 'newer', { forgets }))
  heal()
  expect(names()).toEqual([forgets ? 'newer' : 'newer new', 'orders', 'other'])
  expect(queue('newer')?.arguments).toEqual([])
  expect([...winner.service.current.bindings(vhost)]).toMatchObject([{ destination: { name: 'newer' } }])
})

test('a binding that is removed under the new name is gone', () => {
  commit(binding('bind', 'orders', 'key'))
  commit(changing('orders', 'second'))
  commit(binding('unbind', 'second', 'key'))
  heal()
  expect([...winner.service.current.bindings(vhost)]).toEqual([])
})

test('a queue takes the name that another one has given up, whichever was changed last', () => {
  const uids = [queue('other')?.uid, queue('orders')?.uid]
  commit(changing('orders', 'old', { forgets: true }))
  commit(changing('other', 'orders', { forgets: true }))
  commit(changing('old', 'old', { arguments: LIMITED }))
  heal()
  expect(names()).toEqual(['old', 'orders'])
  expect([queue('orders')?.uid, queue('old')?.uid]).toEqual(uids)
})

test('two queues swap their names, each with its own bindings', () => {
  const uids = [queue('other')?.uid, queue('orders')?.uid]
  commit(binding('bind', 'orders', 'key'))
  commit(changing('orders', 'spare', { forgets: true }))
  commit(changing('other', 'orders', { forgets: true }))
  commit(changing('spare', 'other', { forgets: true }))
  heal()
  expect(names()).toEqual(['orders', 'other'])
  expect([queue('orders')?.uid, queue('other')?.uid]).toEqual(uids)
  expect([...winner.service.current.bindings(vhost)]).toMatchObject([{ destination: { name: 'other' } }])
})

test('a queue that was renamed and then deleted is gone', () => {
  commit(changing('orders', 'second'))
  commit({ kind: 'deleteQueue', vhost, name: 'second', force: false })
  heal()
  expect(names()).toEqual(['other'])
})

test('a queue that was deleted, declared again and renamed is one queue', () => {
  commit({ kind: 'deleteQueue', vhost, name: 'orders', force: false })
  declare('orders')
  commit(changing('orders', 'second'))
  heal()
  expect(names()).toEqual(['other', 'second orders'])
})

test('queues that were made quorum queues, or declared as such, get a replica on the winner', () => {
  commit(changing('orders', 'orders', { arguments: QUORUM }))
  declare('new', QUORUM)
  heal()
  for (const name of ['orders', 'new']) {
    expect(queue(name)).toMatchObject({ settings: { type: 'quorum' }, leader: loser.id, mirrors: [winner.id] })
  }
})

test("the winner's deletion stands", () => {
  commit(changing('orders', 'second'))
  commit({ kind: 'deleteQueue', vhost, name: 'orders', force: true }, winner)
  heal()
  expect(names()).toEqual(['other'])
})

test('a change that cannot be merged is refused until the partition has ended', () => {
  part()
  const commands = [
    { kind: 'removeReplica', uid: queue('orders')?.uid, node: winner.id } as Command,
    { kind: 'enableFeatureFlag', name: 'policies' } as const,
  ]
  for (const command of commands) {
    expect(loser.commit(command)).toEqual({ ok: false, error: { kind: 'partitioned', nodes: [winner.name] } })
  }
  heal()
  commit(changing('orders', 'second'))
})

test('a change that was pending when the side began to run alone is refused too', () => {
  heal()
  cluster.network.cut(loser.id, winner.id)
  cluster.network.cut(winner.id, loser.id)
  const outcome = loser.commit({ kind: 'addReplica', uid: queue('orders')?.uid, node: winner.id } as Command)
  expect(outcome).toMatchObject({ ok: false, error: { kind: 'partitioned' } })
})

test('a pause on the losing side is merged, also for a queue that only that side declared', () => {
  part()
  declare('new')
  for (const name of ['orders', 'new']) commit({ kind: 'setQueuePaused', vhost, name, pausedAtMs: 5 })
  heal()
  expect(['orders', 'new', 'other'].map((name) => queue(name)?.pausedAtMs)).toEqual([5, 5, undefined])
})

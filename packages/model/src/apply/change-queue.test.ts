import { type PlainTable, plainToTable } from '@warren/codec'
import type { PolicyName, QueueName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { declareDroppedQueue } from '../arguments/dropped-queue.ts'
import {
  declareQueue,
  hare,
  mirroredCluster,
  mole,
  nodeDown,
  queueName,
  type Replica,
  toQueue,
  vhost,
  vole,
} from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import type { QueueRecord } from '../schema/record.ts'
import { exactly, placedQueue, placementChanges, QUORUM } from '../state/placement.arbitrary.ts'

interface Wishes {
  readonly name?: string
  readonly arguments?: PlainTable
  readonly forgets?: boolean
}

function changing(queue: QueueRecord, { name = queue.name, arguments: wanted = {}, forgets = false }: Wishes) {
  const facts = { uid: queue.uid, name: name as QueueName, arguments: plainToTable(wanted) }
  return { kind: 'changeQueue', ...facts, forgets } as const
}

function open(declared: PlainTable = {}): { readonly replica: Replica; readonly queue: QueueRecord } {
  const replica = mirroredCluster(hare, mole, vole)
  replica.declareExchange('x', { type: 'topic' })
  const queue = replica.declareQueue('q', { durable: true, arguments: plainToTable(declared) })
  replica.bind('x', toQueue('q'), 'a.#')
  return { replica, queue }
}

function routed(replica: Replica, exchange: string, key: string): readonly string[] {
  const out: QueueRecord[] = []
  replica.metadata.router.route(vhost, exchange as never, key, () => [], out)
  return out.map(({ name }) => name)
}

test('a renamed queue is the same queue: bindings lead to it, and its old name does', () => {
  const { replica, queue } = open()
  replica.do(changing(queue, { name: 'r' }))
  expect(replica.queue('r')?.uid).toBe(queue.uid)
  expect(replica.queue('q')?.uid).toBe(queue.uid)
  expect(replica.bindings()).toEqual(['x -a.#-> r'])
  expect([routed(replica, 'x', 'a.b'), routed(replica, '', 'q'), routed(replica, '', 'r')]).toEqual([
    ['r'],
    ['r'],
    ['r'],
  ])
  replica.do(changing(replica.queue('r') as QueueRecord, { forgets: true }))
  expect([replica.queue('q'), routed(replica, '', 'q'), routed(replica, 'x', 'a.b')]).toEqual([undefined, [], ['r']])
  expect(replica.declareQueue('q', { durable: true }).uid).not.toBe(queue.uid)
})

test('a queue may have its old name back, and no other queue can take it before', () => {
  const { replica, queue } = open()
  const other = replica.declareQueue('other')
  replica.do(changing(queue, { name: 'r' }))
  const taken = { kind: 'queueExists', vhost }
  expect(replica.refuse(changing(other, { name: 'q' }))).toEqual({ ...taken, queue: 'q' })
  expect(replica.refuse(changing(other, { name: 'r' }))).toEqual({ ...taken, queue: 'r' })
  replica.do(changing(replica.queue('r') as QueueRecord, { name: 'q' }))
  expect([replica.queue('q')?.former?.names, replica.queue('r')?.name]).toEqual([['r'], 'q'])
})

test('clients may declare it as it was before, and as it is, but not as it never was', () => {
  const { replica, queue } = open({ 'x-message-ttl': 1000 })
  replica.do(changing(queue, { arguments: { 'x-message-ttl': 5000, 'x-max-priority': 5 } }))
  const declare = (table: PlainTable) => declareQueue('q', { durable: true, arguments: plainToTable(table) })
  replica.do(declare({ 'x-message-ttl': 1000 }))
  replica.do(declare({ 'x-message-ttl': 5000, 'x-max-priority': 5 }))
  expect(replica.refuse(declare({ 'x-message-ttl': 7 }))).toMatchObject({ kind: 'inequivalentArgument' })
  replica.do(changing(replica.queue('q') as QueueRecord, { arguments: { 'x-message-ttl': 5000 }, forgets: true }))
  expect(replica.refuse(declare({ 'x-message-ttl': 1000 }))).toMatchObject({ kind: 'inequivalentArgument' })
})

test('a classic queue becomes a quorum queue, whose other replicas are yet to be filled, and back', () => {
  const { replica, queue } = open()
  replica.do(changing(queue, { arguments: { 'x-queue-type': 'quorum' } }))
  const { leader } = queue
  const changed = replica.queue('q') as QueueRecord
  expect(changed).toMatchObject({ leader, syncSet: [leader], quorum: [leader], settings: { type: 'quorum' } })
  expect([leader, ...changed.mirrors].sort()).toEqual([hare, mole, vole].sort())
  replica.do(changing(changed, {}))
  expect(replica.queue('q')).toMatchObject({ mirrors: [], quorum: [], settings: { type: 'classic' } })
})

test('it follows the policies of its new name', () => {
  const { replica, queue } = open()
  replica.do({
    kind: 'setPolicy',
    vhost,
    name: 'p' as PolicyName,
    pattern: '^r$',
    applyTo: 'queues',
    priority: 0,
    definition: '{"max-length":7}',
  })
  replica.do(changing(queue, { name: 'r' }))
  expect(replica.queue('r')).toMatchObject({ policy: 'p', settings: { messagesMax: 7 } })
})

test('what the queue has dropped, and keeps, follows it', () => {
  const { replica, queue } = open({ 'x-retain-dropped': 1000 })
  replica.do(declareDroppedQueue(queue))
  const kept = replica.queue('amq.dropped.q') as QueueRecord
  replica.do(changing(queue, { name: 'r', arguments: { 'x-retain-dropped': 1000, 'x-queue-type': 'quorum' } }))
  expect([replica.queue('amq.dropped.q'), replica.queue('amq.dropped.r')?.uid]).toEqual([undefined, kept.uid])
  expect(replica.queue('amq.dropped.r')?.settings.type).toBe('quorum')
  replica.do({ kind: 'deleteQueue', vhost, name: queueName('q'), force: false })
  expect([replica.queue('r'), replica.queue('amq.dropped.r')]).toEqual([undefined, undefined])
})

test('what cannot change is refused, and stays as it is', () => {
  const { replica, queue } = open()
  const exclusive = replica.declareQueue('mine', { exclusive: true, connection: 'c' })
  const transient = replica.declareQueue('transient', { durable: false })
  const quorum = { arguments: { 'x-queue-type': 'quorum' } }
  expect(replica.refuse(changing(exclusive, { name: 'r' }))).toMatchObject({ property: 'exclusive-owner' })
  expect(replica.refuse(changing(transient, quorum))).toMatchObject({ property: 'non-durable' })
  expect(replica.refuse(changing(queue, { name: 'amq.q' }))).toMatchObject({ kind: 'reservedPrefix', name: 'amq.q' })
  expect(replica.refuse(changing(queue, { arguments: { 'x-max-length': -1 } }))).toMatchObject({
    kind: 'invalidArgument',
  })
  replica.do(nodeDown(queue.leader, 1))
  expect(replica.refuse(changing(queue, { name: 'r' }))).toMatchObject({ kind: 'homeNodeDown' })
})

test('a node that reads it all from a snapshot knows the same', () => {
  const { replica, queue } = open({ 'x-max-length': 3 })
  replica.do(changing(queue, { name: 'r', arguments: { 'x-max-priority': 5 } }))
  const restored = Metadata.restore(replica.metadata.snapshot())
  expect(restored.hash()).toBe(replica.metadata.hash())
  expect(restored.queue(vhost, queueName('q'))).toEqual(replica.queue('r'))
})

test('repeating a change does nothing, unless it forgets a former name or declaration', () => {
  const { replica, queue } = open()
  const wishes = { name: 'r', arguments: { 'x-max-length': 3 } }
  const changes = [false, false, true, true].map((forgets) => replica.do(changing(queue, { ...wishes, forgets })))
  expect(changes.map(({ changed }) => changed)).toEqual([true, false, true, false])
})

test('a queue with a reserved name cannot be renamed', () => {
  const { replica } = open()
  const generated = replica.declareQueue('amq.gen-1', { serverNamed: true })
  const reserved = { kind: 'reservedPrefix', entity: 'queue', name: 'amq.gen-1' }
  expect(replica.refuse(changing(generated, { name: 'r' }))).toEqual(reserved)
})

test.each([
  ['a quorum queue that has grown', { ...QUORUM, mirrors: 'bcd', syncSet: 'abcd', quorum: 'abcd' }],
  ['a mirrored queue', { ...exactly(3), mirrors: 'bc', syncSet: 'abc' }],
])('%s keeps its replicas when it is renamed', (_, given) => {
  const { replica, queue } = placedQueue(given)
  replica.do({ ...changing(queue, { name: 'r' }), arguments: queue.arguments })
  expect(placementChanges(queue, replica.queue('r'))).toEqual({})
})

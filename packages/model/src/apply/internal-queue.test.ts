import type { Lineage } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { clusterAfter, DELAYED, deleteExchange, exchangeWith, TRANSACTIONAL } from '../builders.arbitrary.ts'
import {
  bind,
  declareExchange,
  declareQueue,
  hare,
  mirroredCluster,
  mole,
  nodeDown,
  nodeUp,
  queueName,
  type Replica,
  toQueue,
  vhost,
  vole,
} from '../metadata.arbitrary.ts'
import type { Command } from '../schema/command.ts'
import { COMMIT_QUEUE, servedResource } from '../schema/names.ts'

const AUTO_DELETE = { type: 'x-recent-history', autoDelete: true }

function deleteQueue(name: string): Command {
  return { kind: 'deleteQueue', vhost, name: queueName(name), force: false }
}

function queueNames(replica: Replica): string[] {
  return Array.from(replica.metadata.queues(), ({ name }) => name)
}

describe('an auto-delete exchange is deleted together with its internal queue', () => {
  test.each<[string, Command]>([
    ['goes down', nodeDown(hare, 1)],
    ['restarts', nodeUp(hare, 2, [mole])],
    ['is cut off', { kind: 'startLineage', lineage: 1 as Lineage, node: mole, forgotten: [] }],
  ])('when the node of its only, exclusive queue %s', (_, command) => {
    const replica = mirroredCluster(hare, mole, vole)
    replica.declareQueue('q', { exclusive: true })
    replica.declareExchange('x', AUTO_DELETE)
    replica.bind('x', toQueue('q'))
    replica.do(command)
    expect(replica.hasExchange('x')).toBe(false)
    expect(queueNames(replica)).toEqual([])
  })

  test('when the node of its only, durable queue is removed from the cluster', () => {
    const replica = mirroredCluster(hare, mole, vole)
    replica.declareQueue('q')
    replica.declareExchange('x', AUTO_DELETE)
    replica.bind('x', toQueue('q'))
    replica.do({ kind: 'removeMember', id: hare })
    expect(replica.hasExchange('x')).toBe(false)
    expect(queueNames(replica)).toEqual([])
  })

  test('when it is bound only to that queue, and a client deletes the queue', () => {
    const replica = mirroredCluster(hare)
    replica.declareExchange('x', AUTO_DELETE)
    replica.bind('x', toQueue('amq.recent-history.x'))
    const { events } = replica.apply(deleteQueue('amq.recent-history.x'))
    expect(events.map(({ kind }) => kind)).toEqual(['unbound', 'exchangeDeleted', 'queueDeleted'])
    expect(queueNames(replica)).toEqual([])
  })

  test('at the end of a chain of thousands, without exhausting the stack', () => {
    const replica = mirroredCluster(hare)
    for (let i = 0; i < 5000; i += 1) replica.declareExchange(`x${i}`, AUTO_DELETE)
    for (let i = 1; i < 5000; i += 1) replica.bind(`x${i}`, toQueue(`amq.recent-history.x${i - 1}`))
    replica.do(deleteQueue('amq.recent-history.x0'))
    expect(queueNames(replica)).toEqual([])
  })
})

test.each([
  ['the first of equally loaded nodes', [], hare],
  ['the node with the fewest replicas', [declareQueue('a'), declareQueue('b', { leader: vole })], mole],
  ['a running node', [nodeDown(hare, 1)], mole],
])('an internal queue is led by %s', (_, before, leader) => {
  expect(clusterAfter([...before, exchangeWith('x', 'x-recent-history')]).queue('amq.recent-history.x')?.leader).toBe(
    leader,
  )
})

test('the queue of a transactional exchange has no dead letter exchange', () => {
  const replica = clusterAfter([exchangeWith('x', 'x-transactional', TRANSACTIONAL)])

  expect(replica.queue('amq.transactions.x')?.settings).toMatchObject({ deadLetterExchange: undefined })
})

test('a delay queue cannot be deleted without its exchange', () => {
  expect(
    clusterAfter([exchangeWith('x', 'x-delayed-message', DELAYED)]).refuse(deleteQueue('amq.delayed.x')).kind,
  ).toBe('reservedPrefix')
})

test('deleting a history queue leaves its exchange', () => {
  expect(
    clusterAfter([exchangeWith('x', 'x-recent-history'), deleteQueue('amq.recent-history.x')]).hasExchange('x'),
  ).toBe(true)
})

test('an auto-delete exchange is deleted with the internal queue that was bound to it', () => {
  const replica = clusterAfter([
    exchangeWith('x', 'x-recent-history'),
    declareExchange('auto', { autoDelete: true }),
    bind('auto', toQueue('amq.recent-history.x')),
  ])

  replica.do(deleteExchange('x'))

  expect(replica.hasExchange('auto')).toBe(false)
})

test('the commit queue is mirrored to every node', () => {
  expect(clusterAfter().declareQueue(COMMIT_QUEUE, { serverNamed: true }).mirrors).toEqual([mole, vole])
})

test('the commit queue is deleted with its only node', () => {
  const replica = clusterAfter([
    nodeDown(mole, 1),
    nodeDown(vole, 1),
    declareQueue(COMMIT_QUEUE, { serverNamed: true }),
  ])

  replica.do({ kind: 'removeMember', id: hare })

  expect(replica.queue(COMMIT_QUEUE)).toBeUndefined()
})

test('only an internal queue serves another resource', () => {
  expect(servedResource('amq.delayed.x')).toEqual({ kind: 'exchange', name: 'x' })
  expect(servedResource('q')).toBeUndefined()
})

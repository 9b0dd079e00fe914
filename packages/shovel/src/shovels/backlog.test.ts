import { tableToPlain } from '@warren/codec'
import { SHOVEL, SHOVEL_ID, SUSPENDED_LINKS } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { currentCluster, hare, mole } from '../../../model/src/metadata.arbitrary.ts'
import { type BasicScript, queueDeclared, refusal } from '../../test-support/peers/basic-peer.ts'
import { PeerNetwork } from '../../test-support/peers/peer-network.ts'
import { FROM_ADDRESS, FROM_EXCHANGE, shovelJson } from '../../test-support/peers/shovel-setup.ts'
import { isBacklogName } from '../backlog/shovel-backlog.ts'
import { Shovels } from './shovels.ts'

const PLACE = { component: SHOVEL, vhost: '/', name: 's' }
const REMOTE = { 'src-uri': 'amqp://broker/from' }
const FROM_TOPIC = { ...FROM_ADDRESS, ...REMOTE, 'src-exchange': undefined, 'src-address': 'topic://news' }
const LIMITS = { 'x-max-length-bytes': 2 ** 30, 'x-overflow': 'reject-publish' }
const isOwn = ({ queue }) => queue.startsWith('shovel.')

/** A node whose source does not have the shovel's queue until it is declared. */
function startNode(script: BasicScript = {}, { replica = currentCluster([hare]), self = hare } = {}) {
  const queues = new Set<string>()
  const declare = (method) => {
    if (isOwn(method) && method.passive && !queues.has(method.queue)) return refusal(404)
    queues.add(method.queue)
    return undefined
  }
  const network = new PeerNetwork({
    ...script,
    'queue.declare': (method, peer) => script['queue.declare']?.(method, peer) ?? declare(method),
  })
  const shovels = new Shovels({
    ...network.parts,
    self,
    metadata: () => replica.metadata,
    mayRun: () => true,
    saveProgress: (parameter, done) => {
      replica.do({ kind: 'setParameter', ...parameter })
      done()
    },
  })
  const follow = async (ms = 0) => {
    shovels.follow()
    await network.pass()
    await network.pass(ms)
  }
  const atSource = (kind) =>
    network.basic.filter(({ address }) => address.vhost === 'from').flatMap((peer) => peer.received(kind))
  return {
    network,
    replica,
    shovels,
    follow,
    atSource,
    consumed: () => atSource('basic.consume').map(({ queue }) => queue),
    deleted: () => atSource('queue.delete').map(({ queue }) => queue),
    declared: () => atSource('queue.declare').filter((method) => isOwn(method) && !method.passive),
    define: (changes = {}) => {
      replica.do({ kind: 'setParameter', ...PLACE, value: shovelJson({ ...FROM_EXCHANGE, ...changes }) })
      return follow(1_000)
    },
    clear: () => {
      replica.do({ kind: 'clearParameter', ...PLACE })
      return follow(1_000)
    },
  }
}

describe('the queue of an exchange', () => {
  test.each([
    ['a local source', {}, LIMITS],
    ['a remote source', REMOTE, LIMITS],
    ['src-queue-args', { 'src-queue-args': { 'x-max-length-bytes': 5 } }, { ...LIMITS, 'x-max-length-bytes': 5 }],
  ])('is durable and limited with %s (SHOVEL-19)', async (_, changes, expected) => {
    const node = startNode()

    await node.define(changes)

    const [declared] = node.declared()
    expect(declared).toMatchObject({ durable: true, exclusive: false, autoDelete: false })
    expect(tableToPlain(declared.arguments)).toEqual(expected)
    expect(node.consumed()).toEqual([declared.queue])
    expect(isBacklogName(declared.queue)).toBe(true)
  })

  test('is bound although the destination is down', async () => {
    const node = startNode({ 'connection.open': ({ virtualHost }) => (virtualHost === 'to' ? 'cut' : undefined) })

    await node.define()

    expect(node.shovels.list()).toMatchObject([{ state: 'terminated', hasBacklog: true }])
    expect(node.atSource('queue.bind')).toMatchObject([{ queue: node.declared()[0].queue, exchange: 'in-x' }])
  })

  test.each([
    ['is renewed by a link if it is remote and has messages', REMOTE, 1, 1],
    ['needs no renewal if it is empty', REMOTE, 0, 0],
    ['needs no renewal if it is local', {}, 1, 0],
  ])('%s while the destination is down', async (_, changes, ready, linkCount) => {
    const node = startNode({
      'connection.open': ({ virtualHost }) => (virtualHost === 'to' ? 'cut' : undefined),
      'queue.declare': ({ queue }) => queueDeclared(ready, 0, queue),
    })

    await node.define(changes)

    expect(node.shovels.list()).toMatchObject([{ state: 'terminated', reason: expect.stringMatching(/^destination/) }])
    expect(node.network.amqp10).toHaveLength(linkCount)
  })

  test.each([
    ['another destination', { 'dest-queue': 'other' }],
    ['another host and password', { 'src-uri': 'amqp://user:new@renamed/from' }],
    ['other arguments', { 'src-queue-args': { 'x-max-length': 5 } }],
  ])('stays when the shovel gets %s (SHOVEL-17)', async (_, changes) => {
    const node = startNode()
    await node.define(REMOTE)

    await node.define({ ...REMOTE, ...changes })

    const [first, second] = node.consumed()
    expect(second).toBe(first)
    expect(node.deleted()).toEqual([])
  })

  test('is not shared with a cluster that has the same name and definitions (SHOVEL-18)', async () => {
    const [one, other] = [startNode(), startNode()]
    other.network.parts.random.below(2)

    for (const node of [one, other]) await node.define(REMOTE)

    expect(one.consumed()).not.toEqual(other.consumed())
  })

  test('keeps its name when a second id is proposed, and the id ends with the shovel (SHOVEL-18)', async () => {
    const node = startNode()
    const place = { ...PLACE, component: SHOVEL_ID }
    await node.define(REMOTE)
    const id = node.replica.metadata.parameter(place)

    node.replica.do({ kind: 'setParameter', ...place, value: '[1,2]' })
    expect(node.replica.metadata.parameter(place)).toEqual(id)

    await node.clear()
    node.replica.do({ kind: 'setParameter', ...place, value: '[1,2]' })
    expect(node.replica.metadata.parameter(place)).toBeUndefined()
  })

  test('is exclusive with src-queue-temporary', async () => {
    const node = startNode({})

    await node.define({ 'src-queue-temporary': true })

    expect(node.consumed()).toEqual(['amq.gen-1'])
    expect(node.shovels.list()[0].backlogProblem).toBeUndefined()
  })
})

describe('a refusal (SHOVEL-20)', () => {
  const refuseOwn = (code) => (method) => (isOwn(method) && !method.passive ? refusal(code) : undefined)
  const withMessages = (method) => (isOwn(method) && method.passive ? queueDeclared(3) : undefined)

  test.each([
    ['queue.declare', 403, 0],
    ['queue.declare', 406, 0],
    ['basic.get', 403, 1],
    ['queue.bind', 403, 1],
  ])('of %s with %i makes the shovel use an exclusive queue', async (kind, code, deletions) => {
    const node = startNode({ [kind]: refuseOwn(code) })

    await node.define()

    expect(node.consumed()).toEqual(['amq.gen-1'])
    expect(node.deleted()).toHaveLength(deletions)
    expect(node.shovels.list()).toMatchObject([{ hasBacklog: false, backlogProblem: { isTemporary: true } }])
  })

  test.each([
    ["the queue's node is down", { 'queue.declare': refuseOwn(404) }],
    ['a queue with messages may no longer be bound', { 'queue.declare': withMessages, 'queue.bind': refuseOwn(403) }],
  ])('makes the shovel wait if %s', async (_, script) => {
    const node = startNode(script)

    await node.define()

    expect(node.shovels.list()).toMatchObject([{ state: 'terminated' }])
    expect(node.consumed()).toEqual([])
    expect(node.deleted()).toEqual([])
  })

  test('of other arguments keeps the existing queue', async () => {
    const node = startNode({ 'queue.declare': (method) => withMessages(method) ?? refuseOwn(406)(method) })

    await node.define({ 'src-queue-args': { 'x-max-length': 5 } })

    expect(node.consumed()).toEqual([node.declared()[0].queue])
    expect(node.shovels.list()).toMatchObject([{ hasBacklog: true, backlogProblem: { isTemporary: false } }])
  })
})

describe('the deletion of the queue (SHOVEL-21)', () => {
  test.each([
    ['is deleted', (node) => node.clear()],
    ['gets another key', (node) => node.define({ ...REMOTE, 'src-exchange-key': 'other' })],
  ])('follows when the shovel %s', async (_, change) => {
    const node = startNode()
    await node.define(REMOTE)

    await change(node)
    await node.follow(60_000)

    expect(node.deleted()).toEqual([node.consumed()[0]])
  })

  test('is repeated until the source answers, unless the shovel returns to that source', async () => {
    const node = startNode({ 'queue.delete': () => 'cut' })
    await node.define(REMOTE)
    await node.define({ ...REMOTE, 'src-exchange-key': 'other' })
    await node.follow(10_000)
    const attempts = () => node.deleted().filter((queue) => queue === node.consumed()[0])
    expect(attempts()).toHaveLength(2)

    await node.define(REMOTE)
    await node.follow(60_000)

    expect(attempts()).toHaveLength(2)
  })

  test('is taken over from an owner that has failed', async () => {
    const replica = currentCluster([hare, mole])
    const nodes = [hare, mole].map((self) => ({ self, ...startNode({}, { replica, self }) }))
    for (let round = 0; round < 2; round += 1) for (const node of nodes) await node.define(REMOTE)
    const [other, owner] = nodes.toSorted((one, two) => one.consumed().length - two.consumed().length)

    await other.clear()
    expect(other.deleted()).toEqual([])
    replica.do({ kind: 'nodeDown', node: owner.self, incarnation: replica.metadata.member(owner.self).incarnation })
    await other.follow(10_000)

    expect(other.deleted()).toEqual(owner.consumed())
  })

  test.each([
    ['the node stops', (node) => node.shovels.stop()],
    [
      'a detached copy deletes the shovel',
      (node) => {
        node.replica.do({ kind: 'setParameter', ...SUSPENDED_LINKS, value: 'true' })
        return node.clear()
      },
    ],
  ])('does not happen when %s', async (_, change) => {
    const node = startNode()
    await node.define(REMOTE)

    await change(node)
    await node.follow(60_000)

    expect(node.deleted()).toEqual([])
  })
})

test.each([
  ['a derived', {}, 3],
  ["the user's", { 'src-uri': 'amqp://broker?container_id=mine' }, 2],
])('a subscription has %s container id in every run, and only a derived one is deleted', async (_, changes, count) => {
  const node = startNode()
  await node.define({ ...FROM_TOPIC, 'src-exchange-key': undefined, ...changes })
  node.shovels.restart('/', 's')
  await node.follow(5_000)

  await node.clear()

  const ids = node.network.amqp10.map((peer) => peer.received('open')[0].containerId)
  expect(ids.filter((id) => id === ids[0])).toHaveLength(count)
})

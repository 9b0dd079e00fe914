/** Dormant replicated queues on whole brokers in memory: failures between falling asleep and waking change nothing. */
import { plainToTable } from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import type { NodeId } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../../../amqp/test-support/broker-cluster.ts'
import { queueDeclare } from '../../../../../amqp/test-support/test-client.ts'
import { consume, get, QueueCluster, TestSink, TestTracker, VHOST } from '../../../../test-support/queue-cluster.ts'

const IDLE_MS = 2_000
const QUORUM = { 'x-queue-type': 'quorum' }
const DEFINITION = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 3 })
const MIRRORING = { vhost: VHOST, name: 'ha', pattern: '', applyTo: 'queues', priority: 0, definition: DEFINITION }
const BIND = { kind: 'queue.bind', exchange: 'amq.fanout', routingKey: '', noWait: false, arguments: [] }
const [a, b, c] = ['a', 'b', 'c'] as NodeId[]

/** A quorum or mirrored classic queue with these messages, led by `a`. It is still open. */
async function open(texts = ['one', 'two'], { names = ['a', 'b', 'c'], more = {}, isClassic = false } = {}) {
  const cluster = await QueueCluster.sleeping(IDLE_MS, names)
  const group = { 'x-quorum-initial-group-size': 3 }
  if (isClassic) await cluster.commit({ kind: 'setPolicy', ...MIRRORING })
  const uid = await cluster.declare('q', 'a', { arguments: isClassic ? more : { ...QUORUM, ...group, ...more } })
  for (const text of texts) cluster.publish('a', [cluster.handle('a', uid)], text)
  await cluster.quiet()

  const directoryOf = (node) => cluster.node(node).directory
  const stateOn = (node) => {
    const directory = directoryOf(node)
    if (directory.dormant.find(uid) !== undefined) return 'dormant leader'
    if (directory.replica(uid)?.isDormant === true) return 'dormant replica'
    if ([...directory.localQueues()].some((queue) => queue.uid === uid)) return 'open leader'
    return directory.replica(uid) === undefined ? 'nothing' : 'open replica'
  }
  return {
    cluster,
    uid,
    directoryOf,
    states: (nodes = names) => nodes.map(stateOn),
    syncSet: () => cluster.shared.committed.queueByUid(uid).syncSet.toSorted(),
    rest: () => cluster.pass(3 * IDLE_MS),
    kill: async (node) => {
      cluster.halt(node)
      await cluster.commit({ kind: 'nodeDown', node, incarnation: cluster.node(node).incarnation })
    },
    publish: async (node, text, persistent = true) => {
      const tracker = new TestTracker()
      cluster.publish(node, [cluster.handle(node, uid)], text, { tracker, persistent })
      await cluster.quiet()
      return tracker
    },
    drain: async (node, count) => {
      const texts = []
      while (texts.length <= count) {
        const got = get(cluster.handle(node, uid), true)
        await cluster.quiet()
        await cluster.pass(20) // The first session of a new leader waits for a delayed log write.
        texts.push(got.text)
      }
      return texts
    },
  }
}

async function dormant(...parameters: Parameters<typeof open>) {
  const queue = await open(...parameters)
  await queue.rest()
  return queue
}

const ALL_DORMANT = ['dormant leader', 'dormant replica', 'dormant replica']

describe('falling asleep', () => {
  test('an idle queue sleeps on every node, and is reported as in sync (SLEEP-1)', async () => {
    const { states, syncSet, directoryOf, uid } = await dormant()
    expect(states()).toEqual(ALL_DORMANT)
    expect(syncSet()).toEqual([a, b, c])

    const { last, safe, reached } = directoryOf('a').observe(uid).replication()
    expect({ safe, ...reached }).toEqual({ safe: last, b: last, c: last })
    expect(states(), 'after the report').toEqual(ALL_DORMANT)
  })

  test('a queue stays open until its whole sync set has acknowledged the last message (VISIT-1)', async () => {
    const { cluster, states, publish, rest, kill } = await open()
    await kill(b) // The majority now needs c, so c is never removed from the sync set.
    cluster.network.port(c).hold(a)
    const tracker = await publish('a', 'three')
    await rest()
    expect(states(['a'])).toEqual(['open leader'])

    cluster.network.port(c).release(a)
    await rest()
    expect(tracker.state).toBe('a')
    expect(states(['a', 'c'])).toEqual(['dormant leader', 'dormant replica'])
  })

  test('a publish of another node is answered although the leader syncs it late (VISIT-1)', async () => {
    const { cluster, publish, rest } = await dormant()
    const { messageLog } = cluster.node('a')
    const flush = vi.spyOn(messageLog, 'flush').mockImplementation(() => {})
    const tracker = await publish('b', 'three')
    await rest()
    expect(tracker.state, 'before the sync').toBe('w')

    flush.mockRestore()
    messageLog.flush()
    await cluster.quiet()
    expect(tracker.state).toBe('a')
  })

  test('a queue that cannot form its group nacks the publish of another node, and then sleeps (MIRROR-7)', async () => {
    const cluster = await QueueCluster.sleeping(IDLE_MS, ['a', 'b', 'c', 'd'])
    const uid = await cluster.declare('q', 'a')
    const others = ['b', 'c', 'd']
    for (const node of others) cluster.network.port(a).hold(node)
    const wanted = plainToTable({ ...QUORUM, 'x-quorum-initial-group-size': 3 })
    await cluster.commit({ kind: 'changeQueue', uid, name: 'q', arguments: wanted, forgets: false })
    const { mirrors } = cluster.record('a', uid)
    const outsider = others.find((node) => !mirrors.includes(node))
    cluster.network.port(a).release(outsider)

    const tracker = new TestTracker()
    cluster.publish(outsider, [cluster.handle(outsider, uid)], 'one', { tracker })
    await cluster.pass(100)
    expect(tracker.state, 'while the group forms').toBe('w')

    for (const node of mirrors) {
      cluster.halt(node)
      await cluster.commit({ kind: 'nodeDown', node, incarnation: cluster.node(node).incarnation })
    }
    await cluster.pass(3 * IDLE_MS)
    expect(tracker.state).toBe('n')
    expect(cluster.node('a').directory.dormant.find(uid)).toBeDefined()
  })

  test('a mirror that has missed the announcement asks for a session, and then sleeps (SLEEP-3)', async () => {
    const { cluster, states, rest } = await open()
    cluster.network.port(a).hold(c)
    await rest()
    expect(states()).toEqual(['dormant leader', 'dormant replica', 'open replica'])

    cluster.network.break(a, c)
    await cluster.quiet()
    cluster.network.connect(a, c)
    await rest()
    expect(states()).toEqual(ALL_DORMANT)
  })

  test('a deletion releases the messages on every node', async () => {
    const { cluster, uid, states } = await dormant()
    await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', uid, force: true })
    expect(states()).toEqual(['nothing', 'nothing', 'nothing'])
    expect(cluster.nodes.map(({ messageLog }) => messageLog.liveMessages)).toEqual([0, 0, 0])
  })
})

describe('waking', () => {
  test.each(['a', 'b'])('a publish through %s is confirmed only when the mirrors have it (VISIT-2)', async (node) => {
    const { cluster, publish, drain } = await dormant()
    cluster.network.port(c).hold(a)
    const tracker = await publish(node, 'three')
    expect(tracker.state).toBe('w')

    cluster.network.port(c).release(a)
    await cluster.quiet()
    expect(tracker.state).toBe('a')
    expect(await drain('c', 3)).toEqual(['one', 'two', 'three', ''])
  })

  test('a replica wakes with its messages, so the leader does not send them again (SLEEP-2)', async () => {
    const { cluster, publish } = await dormant()
    await publish('a', 'three')
    expect(cluster.nodes.map(({ messageLog }) => messageLog.liveMessages)).toEqual([3, 3, 3])
  })

  test.each([
    ['the same leader', false],
    ['the next leader', true],
  ])('%s discards a publish that is resent after the queue has slept (SLEEP-2)', async (_name, failsOver) => {
    const names = ['a', 'b', 'c', 'd']
    const { cluster, uid, publish, rest, kill, drain, states } = await open([], { names, isClassic: true })
    const { mirrors } = cluster.record('a', uid)
    const outsider = ['b', 'c', 'd'].find((node) => !mirrors.includes(node))
    cluster.network.port(a).hold(outsider)
    const tracker = await publish(outsider, 'once', false) // The log has no note of a transient publish.
    await rest()
    expect(tracker.state, 'the confirm is in transit').toBe('w')
    expect(states(['a', ...mirrors])).toEqual(ALL_DORMANT)

    if (failsOver) await kill(a)
    else {
      cluster.network.break(a, outsider)
      await cluster.quiet()
      cluster.network.connect(a, outsider)
    }
    await cluster.pass(500)
    expect(tracker.state).toBe('a')
    expect(await drain(outsider, 1)).toEqual(['once', ''])
  })

  test('a broadcast wakes a limited number of queues at a time (VISIT-4, VISIT-5)', async () => {
    const count = 60
    const cluster = await BrokerCluster.open(['a', 'b', 'c'], { dormantAfterMs: 60_000 })
    const client = await cluster.open('a')
    await client.channel(1)
    for (let i = 0; i < count; i += 1) {
      client.send(1, { ...queueDeclare(`q${i}`), durable: true, arguments: plainToTable(QUORUM) })
      client.send(1, { ...BIND, queue: `q${i}` })
    }
    client.send(1, { kind: 'confirm.select', noWait: true })
    await client.all()
    await cluster.pass(1000)
    const { directory, turn } = cluster.node('a')
    expect(directory.dormant.size).toBe(count)

    directory.dormant.visits.wokenMax = 4
    turn.scheduler.sliceUnits = 256
    client.publish(1, '', 'hello', { exchange: 'amq.fanout', properties: { deliveryMode: 2 } })
    let mostOpen = 0
    for (let passedMs = 0; passedMs < 3000; passedMs += 100) {
      await cluster.quiet()
      mostOpen = Math.max(mostOpen, count - directory.dormant.size)
      await cluster.pass(100)
    }
    expect(mostOpen, 'eight that stay open, four that are visited, and one piece').toBeLessThanOrEqual(14)
    expect((await client.all()).map(({ method }) => method.kind)).toEqual(['basic.ack'])
    expect(directory.dormantTotals.messages + [...directory.localQueues()].length).toBe(count)
  })

  test('a queue without a leader delays no other queue of a broadcast, and does not lift the limit (VISIT-4)', async () => {
    const count = 40
    const cluster = await BrokerCluster.open(['a', 'b', 'c'], { dormantAfterMs: 60_000 })
    const [client, other] = [await cluster.open('a'), await cluster.open('c')]
    for (const each of [client, other]) await each.channel(1)
    for (let i = 0; i < count; i += 1) {
      const declaring = i % 2 === 0 ? other : client
      declaring.send(1, { ...queueDeclare(`q${i}`), durable: true, arguments: plainToTable(QUORUM) })
      declaring.send(1, { ...BIND, queue: `q${i}` })
      await declaring.all()
    }
    await cluster.pass(1000)
    const { directory, turn, metadata } = cluster.node('a')
    const ledByA = [...metadata.current.queues()].filter(({ leader }) => leader === a)
    expect(ledByA.length).toEqual(count / 2)
    expect(directory.dormant.size).toEqual(count / 2)

    cluster.halt('c') // The node is not declared down, so its queues get no new leader.
    await cluster.quiet()
    directory.dormant.visits.wokenMax = 8
    turn.scheduler.sliceUnits = 256
    client.publish(1, '', 'hello', { exchange: 'amq.fanout', properties: { deliveryMode: 2 } })
    const received = () => ledByA.filter(({ uid }) => directory.localHandle(uid).readyCount === 1).length
    await cluster.quiet()
    expect(received(), 'while the woken queues wait for their mirrors').toBeLessThan(count / 2)

    await cluster.pass(10_000)
    expect(received()).toBe(count / 2)
  })
})

describe('a change of leader', () => {
  test('a failover opens the queue nowhere, and marks no message as redelivered (VISIT-6)', async () => {
    const { states, kill, rest, drain, directoryOf, publish } = await dormant()
    await publish('b', 'three') // The resend buffer of the next leader must not wake the queue.
    await rest()
    await kill(a)
    const wakes = () => [directoryOf('b').dormant, directoryOf('b').replicas, directoryOf('c').replicas]
    const before = wakes().map(({ counts }) => counts.wakes)
    expect(states(['b', 'c'])).toEqual(['dormant leader', 'dormant replica'])

    await rest()
    expect(wakes().map(({ counts }) => counts.wakes)).toEqual(before)
    expect(await drain('c', 3)).toEqual(['one', 'two', 'three', ''])
  })

  test('the next leader of a queue with a rate limit starts without tokens (RATE-3)', async () => {
    const more = { 'x-max-delivery-rate': 1, 'x-max-delivery-burst': 2 }
    const { cluster, uid, kill } = await dormant(['one'], { more })
    await kill(a)
    const sink = new TestSink()
    consume(cluster.handle('b', uid), sink)
    await cluster.pass(500)
    expect(sink.seen, 'before the first token').toEqual([])
    await cluster.pass(1000)
    expect(sink.seen, 'after the first token').toEqual(['one'])
  })

  test('a message expires on the next leader at the same time', async () => {
    const { cluster, uid, kill, directoryOf } = await dormant(['one'], { more: { 'x-message-ttl': 10_000 } })
    await kill(a)
    await cluster.pass(3500)
    expect(directoryOf('c').replicaSize(uid), 'before the deadline').toBe(1)
    await cluster.pass(1000)
    expect(directoryOf('c').replicaSize(uid), 'after the deadline').toBe(0)
  })

  test('a mirror drops the message that only it has received from a leader that had woken (SLEEP-3)', async () => {
    const { cluster, uid, publish, kill, rest, states, directoryOf } = await dormant()
    cluster.network.port(a).hold(b)
    await publish('a', 'unconfirmed')
    await kill(a)
    expect(states(['b', 'c'])).toEqual(['dormant leader', 'open replica'])

    await rest()
    expect(states(['b', 'c'])).toEqual(['dormant leader', 'dormant replica'])
    expect(directoryOf('c').replicaSize(uid)).toBe(2)
  })

  test('a replica that has left the sync set does not trust its watermark (SLEEP-2)', async () => {
    const { cluster, uid, directoryOf } = await dormant()
    expect(directoryOf('c').replica(uid).watermark).toBeDefined()
    cluster.network.break(a, c)
    await cluster.commit({ kind: 'shrinkSyncSet', uid, epoch: cluster.record('a', uid).epoch, node: c })
    expect(directoryOf('c').replica(uid).watermark).toBeUndefined()
  })

  test('after a transfer the former handle refuses publishes, and the former leader is in sync again', async () => {
    const { cluster, uid, states, syncSet, rest, drain, directoryOf } = await dormant()
    const handle = cluster.handle('a', uid)
    await cluster.commit({ kind: 'transferLeader', uid, to: b })
    expect(directoryOf('a').dormant.counts.wakes, 'VISIT-6').toBe(0)

    const tracker = new TestTracker()
    cluster.publish('a', [handle], 'late', { tracker })
    expect(tracker.state).toBe('n')
    expect((await cluster.take(handle)).text).toBe('error leaderDown')

    await rest()
    expect(syncSet()).toEqual([a, b, c])
    expect(states()).toEqual(['dormant replica', 'dormant leader', 'dormant replica'])
    expect(await drain('a', 2)).toEqual(['one', 'two', ''])
  })

  test('the session of the next leader waits until the dormant former leader has become a replica', async () => {
    const { cluster, uid, states, rest, directoryOf } = await dormant()
    const former = cluster.node('a')
    former.metadata.isLagging = true
    cluster.network.port(b).hold(a)
    await cluster.commit({ kind: 'transferLeader', uid, to: b })

    // The session arrives after the metadata has changed, but before the queue receives its event.
    const metadata = former.metadata.current
    const apply = metadata.apply.bind(metadata)
    let isDelivered = false
    vi.spyOn(metadata, 'apply').mockImplementation((index, proposal) => {
      const applied = apply(index, proposal)
      if (proposal.command.kind !== 'transferLeader') return applied
      cluster.network.port(b).release(a)
      isDelivered = cluster.network.port(b).deliverOne()
      return applied
    })
    former.metadata.isLagging = false
    await rest()

    expect(isDelivered, 'the session arrived between the command and its event').toBe(true)
    expect(states()).toEqual(['dormant replica', 'dormant leader', 'dormant replica'])
    expect(directoryOf('a').replicaSize(uid)).toBe(2)
    expect(former.messageLog.liveMessages).toBe(2)
  })

  test('a queue that was never used is not opened by its first restart (DORMANT-6)', async () => {
    const { cluster, kill, states } = await dormant([])
    for (const node of [c, b]) await kill(node)
    await cluster.reboot('a', cluster.node('a').disk, { peers: [] })
    expect(states(['a'])).toEqual(['dormant leader'])
  })

  test('a restarted leader begins dormant, and then compares its messages with its mirrors (VISIT-3)', async () => {
    const { cluster, kill, states, syncSet, rest, drain, directoryOf } = await dormant()
    for (const node of [c, b]) await kill(node)
    await cluster.reboot('a', cluster.node('a').disk, { peers: [] })
    expect(states(['a'])).toEqual(['dormant leader'])
    expect(directoryOf('a').dormant.counts.wakes).toBe(0)

    await cluster.reboot('b', cluster.node('b').disk, { peers: [a] })
    await cluster.reboot('c', cluster.node('c').disk, { peers: [a, b] })
    await rest()
    expect(syncSet()).toEqual([a, b, c])
    expect(states()).toEqual(ALL_DORMANT)
    expect(await drain('b', 2)).toEqual(['one', 'two', ''])
  })

  test('a leader remembers how far a mirror had come that left while the queue was dormant', async () => {
    const { uid, kill, directoryOf, publish, rest } = await dormant()
    const { lastIndex } = directoryOf('a').dormant.find(uid)
    await kill(c)
    await publish('a', 'three')
    await rest()
    expect(directoryOf('a').formerMembers().get(uid)).toEqual([{ node: c, index: lastIndex, incarnation: 1 }])
  })
})

describe('mirrors that are out of sync (VISIT-3)', () => {
  test.each([
    ['its messages', (cluster) => cluster.node('c').disk],
    ['an empty disk', () => new MemoryDisk()],
  ])('a node that returns with %s is synchronised, and can then lead', async (_name, diskOf) => {
    const { cluster, uid, kill, publish, rest, states, syncSet, drain } = await dormant()
    await kill(c)
    await publish('a', 'three')
    await rest()
    expect(states(['a', 'b']), 'while the node is down').toEqual(['dormant leader', 'dormant replica'])

    await cluster.reboot('c', diskOf(cluster), { peers: [a, b] })
    await rest()
    expect(syncSet()).toEqual([a, b, c])
    expect(states()).toEqual(ALL_DORMANT)

    await cluster.commit({ kind: 'transferLeader', uid, to: c })
    expect(await drain('c', 3)).toEqual(['one', 'two', 'three', ''])
  })

  test('an added replica is synchronised, and a removed one releases its messages', async () => {
    const { cluster, uid, rest, states, syncSet } = await dormant(['one'], { names: ['a', 'b', 'c', 'd'] })
    const { mirrors } = cluster.record('a', uid)
    const added = ['b', 'c', 'd'].find((node) => !mirrors.includes(node))
    await cluster.commit({ kind: 'addReplica', uid, node: added })
    await rest()
    expect(syncSet()).toHaveLength(4)

    await cluster.commit({ kind: 'removeReplica', uid, node: mirrors[0] })
    await rest()
    expect(states(['a', mirrors[1], added])).toEqual(ALL_DORMANT)
    expect(states([mirrors[0]])).toEqual(['nothing'])
    expect(cluster.node(mirrors[0]).messageLog.liveMessages).toBe(0)
  })

  test('a returning node has a limited number of queues woken at a time (VISIT-4)', async () => {
    const { cluster, kill, rest, directoryOf } = await open()
    for (let i = 0; i < 11; i += 1) await cluster.declare(`q${i}`, 'a', { arguments: QUORUM })
    await rest()
    await kill(c)
    directoryOf('a').dormant.visits.wokenMax = 6

    await cluster.reboot('c', cluster.node('c').disk, { peers: [a, b] })
    let mostOpen = 0
    for (let passedMs = 0; passedMs < 3000; passedMs += 50) {
      await cluster.pass(50)
      mostOpen = Math.max(mostOpen, [...directoryOf('a').localQueues()].length)
    }
    expect(mostOpen).toBe(3)
    expect([...cluster.shared.committed.queues()].filter(({ syncSet }) => syncSet.length < 3)).toEqual([])
    expect(directoryOf('c').replicas.dormantCount).toBe(12)
  })
})

test.each(['a', 'b'])('a publish on %s waits for a running mirror that has yet to rejoin (MIRROR-8)', async (node) => {
  const { cluster, directoryOf, kill, publish, rest, syncSet, drain } = await dormant()
  await kill(b)
  await kill(c)
  expect((await publish('a', 'refused')).state, 'without a running majority').toBe('n')
  await rest()

  vi.spyOn(directoryOf('a').dormant.visits, 'request').mockImplementation(() => {}) // Other queues come first.
  await cluster.reboot('b', cluster.node('b').disk, { peers: [a] })
  await rest()
  expect(syncSet()).toEqual([a])

  cluster.network.port(a).hold(b)
  const tracker = await publish(node, 'three')
  await cluster.pass(100)
  expect(tracker.state, 'before the mirror has the message').toBe('w')
  cluster.network.port(a).release(b)
  await rest()
  expect(tracker.state).toBe('a')
  expect(await drain('a', 3)).toEqual(['one', 'two', 'three', ''])
})

test('a transfer while the queue wakes only delays the publish that has woken it (DEFERRED-1)', async () => {
  const { cluster, uid, rest, states, publish } = await open([])
  await rest()
  expect(states()).toEqual(['dormant leader', 'dormant replica', 'dormant replica'])
  cluster.network.port(b).hold(a) // So a does not learn that b lacks the message.
  const tracker = await publish('a', 'one')

  await cluster.commit({ kind: 'transferLeader', uid, to: b })
  cluster.network.port(b).release(a)
  await cluster.quiet()

  expect(tracker.state).toBe('a')
  expect(await cluster.texts(cluster.handle('b', uid), 2)).toEqual(['one', ''])
})

test('the transfer of a dormant quorum queue with two replicas only delays a publish (MIRROR-6)', async () => {
  const { cluster, uid, rest, states, directoryOf, publish } = await open([], { names: ['a', 'b'] })
  await rest()
  // As in a rebalance of many queues, no visit wakes this one for its former leader yet.
  vi.spyOn(directoryOf('b').dormant.visits, 'review').mockImplementation(() => {})
  await cluster.commit({ kind: 'transferLeader', uid, to: b })
  expect(states(['b'])).toEqual(['dormant leader'])

  expect((await publish('b', 'one')).state).toBe('a')
})

/** Messages that the broker publishes in slices: to many queues, or with a large body. */
import { type ExchangeName, type NodeId, present, type QueueName } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { PublishingNode } from '../../test-support/fake-nodes/publishing-node.ts'
import { messageOf } from '../../test-support/fake-nodes/test-message.ts'
import { QueueCluster, VHOST } from '../../test-support/queue-cluster.ts'
import { COPY_STEP_BYTES } from './body-copy.ts'
import { InternalPublisher } from './internal-publisher.ts'
import { SEQUENCE_HEADER } from './sequence-header.ts'

/** Two small publishes. */
const SLICE_UNITS = 18
const NAMES = ['p', 'q', 'r', 's', 't']

describe('a message to many queues (INTERNAL-1)', () => {
  function publishing() {
    const node = new PublishingNode()
    node.dependencies.scheduler.sliceUnits = SLICE_UNITS
    const queues = NAMES.map((name, offset) => node.declare(name, offset + 2))
    const events: string[] = []
    const publisher = new InternalPublisher({ ...node.dependencies, onCapacity: () => events.push('capacity') })
    const publish = (body: string, targets = queues) => {
      const { source } = messageOf(body)
      const message = { isDeadLetter: true, ended: (isSafe: boolean) => events.push(`${body} ${isSafe}`) }
      publisher.publishTo(targets, message, source, 0, source.length)
      source.fill(0)
      return message
    }
    return { node, queues, events, publisher, publish }
  }

  test('is sent a slice per turn, and the publisher has no capacity meanwhile', () => {
    const { node, queues, events, publisher, publish } = publishing()
    const message = publish('m')
    const sent = () => node.sent.map(({ text }) => text)
    expect(sent()).toEqual(['p:m', 'q:m'])
    expect(publisher.hasCapacity()).toBe(false)
    expect(publisher.isAwaited(present(queues[4]).uid)).toBe(true)

    node.time.step()
    expect(sent()).toEqual(['p:m', 'q:m', 'r:m', 's:m'])
    for (const { answer } of node.sent.splice(0)) answer(true)
    expect(publisher.pending()).toEqual([message])
    expect(events).toEqual([])

    node.time.step()
    expect(node.confirm()).toEqual(['t:m'])
    expect(events).toEqual(['capacity', 'm true'])
  })

  test('precedes the message of a caller that does not wait', () => {
    const { node, queues, publish } = publishing()
    publish('m')
    publish('n', queues.slice(4))
    node.run()
    expect(node.confirm()).toEqual([...NAMES.map((name) => `${name}:m`), 't:n'])
  })

  test('does not overtake an earlier message that its queue refuses between two slices', () => {
    const { node, queues, publish } = publishing()
    publish('first', queues.slice(4))
    publish('m')
    present(node.sent[0]).answer(false)
    node.run()
    expect(node.sent.filter(({ message }) => message.isPipelined).map(({ text }) => text)).toEqual(['t:m'])
  })

  test('is not sent further once the publisher is closed', () => {
    const { node, events, publisher, publish } = publishing()
    publish('m')
    publisher.close()
    node.run()
    expect(node.confirm()).toEqual(['p:m', 'q:m'])
    expect(events).toEqual([])
  })
})

/** The quorum queue `source` dead-letters to the queues `names`. All are led by `a`. */
async function fanOut(names: readonly string[], declared: object, nodes = ['a']) {
  const cluster = await QueueCluster.open(...nodes)
  const exchange = 'amq.fanout' as ExchangeName
  const targets = []
  for (const name of names) {
    targets.push(await cluster.declare(name, 'a'))
    const binding = { source: exchange, destination: { kind: 'queue', name }, routingKey: '', arguments: [] }
    await cluster.commit({ kind: 'bind', vhost: VHOST, ...binding })
  }
  const uid = await cluster.declare('source', 'a', {
    arguments: { 'x-queue-type': 'quorum', 'x-dead-letter-exchange': exchange, ...declared },
  })
  const source = present(cluster.node('a').directory.localQueue(uid))
  const counts = () => targets.map((target) => cluster.node('a').directory.localQueue(target)?.readyCount)
  return { cluster, exchange, uid, source, targets, counts }
}

describe('between two slices of a dead-lettered message', () => {
  async function begun() {
    const scene = await fanOut(NAMES, { 'x-message-ttl': 0 }, ['a', 'b'])
    scene.cluster.node('a').turn.scheduler.sliceUnits = SLICE_UNITS
    scene.cluster.publish('a', [scene.source], 'm')
    while (!scene.counts().includes(1)) await scene.cluster.step()
    expect(scene.counts()).toContain(0)
    return scene
  }

  test('the next leader of its queue sends it to all targets', async () => {
    const { cluster, uid, counts } = await begun()
    await cluster.commit({ kind: 'transferLeader', uid, to: 'b' as NodeId })
    await cluster.pass(1_000)
    expect(counts()).not.toContain(0)
  })

  test('a deletion of its queue does not keep it from the other targets', async () => {
    const { cluster, uid, counts } = await begun()
    await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'source' as QueueName, uid, force: false })
    expect(counts()).toEqual([1, 1, 1, 1, 1])
  })

  test('a deleted target is skipped', async () => {
    const { cluster, source, targets, counts } = await begun()
    await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 't' as QueueName, uid: targets[4], force: false })
    expect(counts()).toEqual([1, 1, 1, 1, undefined])
    expect(source.machine.endings.table.size).toBe(0)
  })
})

describe('a large body', () => {
  const BYTES = 5_000_000
  const TEXT = ''.padEnd(BYTES, '0123456')

  async function moving() {
    const scene = await fanOut(['p', 'q'], {})
    const { cluster, source, exchange } = scene
    cluster.publish('a', [source], TEXT, { persistent: false })
    await cluster.quiet()
    const outcomes: string[] = []
    const targetOf = () => ({ exchange, routingKey: '', extraKeys: [], headers: [] })
    const move = (isCopy: boolean) =>
      source.operator.mover.move({
        index: source.lastIndex,
        isCopy,
        targetOf,
        done: (outcome) => outcomes.push(outcome),
      })
    return { ...scene, outcomes, move }
  }

  test('is moved to two queues without a copy in one step', async () => {
    const { cluster, source, targets, counts, outcomes, move } = await moving()
    const take = vi.spyOn(cluster.node('a').messageLog.buffers, 'take')
    move(false)
    expect(counts()).toEqual([0, 0])
    await cluster.quiet()
    expect(outcomes).toEqual(['moved'])
    expect(
      take.mock.calls.filter(([bytes]) => bytes >= BYTES),
      'the log adopts both copies',
    ).toEqual([])
    expect(source.readyCount + source.machine.unackedCount).toBe(0)
    for (const target of targets) expect((await cluster.take(cluster.handle('a', target))).text === TEXT).toBe(true)
  })

  test('waits for memory before it is copied, and frees that memory afterwards', async () => {
    const { cluster, counts, outcomes, move } = await moving()
    const { account } = cluster.node('a').directory
    const other = account.take('copies', account.node.shares.copies.limitBytes).value
    move(false)
    await cluster.quiet()
    expect(counts()).toEqual([0, 0])

    other.release()
    await cluster.quiet()
    expect(outcomes).toEqual(['moved'])
    expect(account.node.shares.copies.bytes).toBe(0)
  })

  test('is not copied further once its message is gone', async () => {
    const { cluster, source, counts, outcomes, move } = await moving()
    move(true)
    source.remove(source.lastIndex)
    await cluster.quiet()
    expect(outcomes).toEqual(['absent'])
    expect(counts()).toEqual([0, 0])
  })
})

describe('a body that is copied in steps', () => {
  const bodyBytes = COPY_STEP_BYTES + 100_000

  function publishLarge(publication = {}, keepsCopy = true) {
    const node = new PublishingNode()
    const queues = [node.declare('p', 2), node.declare('q', 3)]
    const publisher = new InternalPublisher({ ...node.dependencies, keepsCopy: () => keepsCopy })
    const { source } = messageOf(Buffer.alloc(bodyBytes, 'abc'))
    publisher.publishTo(queues, { ...publication, ended() {} }, source, 0, source.length)
    return { node, queues, publisher, source, copies: node.dependencies.account.node.shares.copies }
  }
  const number = { sender: 's', sequence: 1 }

  test('reaches each queue whole and numbered, and is charged until then', () => {
    const { node, source, copies } = publishLarge({ number })
    expect(copies.bytes).toBe(source.length)
    node.time.step()
    expect(node.sent.length).toBe(0)

    for (let turn = 0; turn < 20; turn += 1) node.time.step()

    expect(node.sent.length).toBe(2)
    for (const { message, headers } of node.sent) {
      expect(message.source.subarray(-bodyBytes).equals(source.subarray(-bodyBytes)), 'the body').toBe(true)
      expect(Object.keys(headers)).toEqual([SEQUENCE_HEADER])
    }
    expect(copies.bytes).toBe(0)
  })

  test('is freed if the publisher closes between two steps', () => {
    const { node, publisher, copies } = publishLarge()
    node.time.step()

    publisher.close()
    node.run()

    expect(node.sent.length).toBe(1)
    expect(copies.bytes).toBe(0)
    expect(publisher.pending()).toEqual([])
    expect([...publisher.awaitedQueues]).toEqual([])
  })

  test('takes no steps for queues that keep no copy', () => {
    const { node } = publishLarge({ number }, false)

    node.time.step()

    expect(node.sent.length).toBe(2)
  })
})

describe('a publisher with unsent parts', () => {
  function sending(refused = (_publisher) => {}) {
    const node = new PublishingNode()
    node.dependencies.scheduler.sliceUnits = SLICE_UNITS
    const queues = NAMES.map((name, offset) => node.declare(name, offset + 2))
    const onCapacity = vi.fn()
    const publisher = new InternalPublisher({ ...node.dependencies, onCapacity })
    const { source } = messageOf('m')
    const publish = (targets) =>
      publisher.publishTo(targets, { refused: () => refused(publisher), ended() {} }, source, 0, source.length)
    publish(queues)
    return { node, queues, publisher, publish, onCapacity }
  }

  test('reports capacity after a caller that did not wait has flushed them', () => {
    const { queues, publisher, publish, onCapacity } = sending()
    expect(publisher.hasCapacity()).toBe(false)

    publish(queues.slice(0, 1))

    expect(onCapacity).toHaveBeenCalledOnce()
  })

  test('sends no further part once a refusal has closed it', () => {
    const { node } = sending((publisher) => publisher.close())
    node.refusing.add('r')

    node.run()

    expect(node.confirm()).toEqual(['p:m', 'q:m', 'r:m'])
  })
})

import { plainToTable } from '@warren/codec'
import { REPLY_QUEUE } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { openScripted, QUORUM, queueDeclaration } from '../../test-support/scripted-node.ts'

const DELETE_Q = { kind: 'deleteQueue', vhost: '/', name: 'q', force: true }
const counts = (messageCount: number, consumerCount: number, more = {}) => ({
  done: [{ queue: 'q', messageCount, consumerCount, ...more }],
})

function start(table = {}) {
  const opened = openScripted(table)
  const { channel, done } = opened
  const flags = { durable: true, exclusive: false, autoDelete: false, arguments: plainToTable(table) }
  return {
    ...opened,
    declare: (queue: string, more = {}) => channel.declareQueue({ queue, ...flags, ...more }, done),
    remove: (queue: string, more = {}) =>
      channel.deleteQueue({ queue, ifUnused: false, ifEmpty: false, ...more }, done),
  }
}

describe('declaring', () => {
  test('every declaration is counted', () => {
    const { node, queue, declare } = start()
    queue.value = { messagesReady: 3, consumers: 1 }
    const outcomes = [['new'], ['q'], ['q', { noWait: true }]].map((request) => {
      declare(...request)
      return node.run().at(-1)
    })
    expect(outcomes).toEqual([counts(0, 0, { queue: 'new', isNew: true }), counts(3, 1), counts(0, 0)])
    expect(node.context.counters).toMatchObject({ queuesDeclared: 3 })
  })

  test('a reserved name is refused before permissions are checked', () => {
    const { node, declare } = start()
    node.service.permit('guest', { configure: '' })
    declare('amq.mine')
    expect(node.run().at(-1)).toEqual({ kind: 'reservedPrefix', entity: 'queue', name: 'amq.mine' })
  })

  test.each([
    [true, 'connection', 2],
    [true, 'channel', 0],
    [false, 'connection', 0],
  ])(
    'if a queue is exclusive (%s) and its %s closes during the declaration, %i cleanups follow',
    (exclusive, closed, count) => {
      const { node, client, channel, declare } = start()
      declare('new', { exclusive })
      if (closed === 'channel') channel.abort()
      else client.connection.close()
      expect(node.run()).toEqual(['propose declareQueue', ...Array(count).fill('propose connectionClosed')])
    },
  )

  test('an exclusive queue is transient, and belongs to its connection', () => {
    const { node, declare } = start()
    declare('new', { exclusive: true })
    node.run()
    expect(node.queue('new').record).toMatchObject({ durable: false, exclusiveOwner: 'a:1:1' })
  })

  test('a queue that is deleted while it is redeclared is created again', () => {
    const { node, queue, declare } = start()
    queue.error = { kind: 'notFound' }
    declare('q')
    while (node.take().at(-1) !== 'q: declared') expect(node.time.step()).toBe(true)
    node.service.commit(DELETE_Q)
    expect(node.run()).toEqual(['propose declareQueue', counts(0, 0, { isNew: true })])
  })

  test.each([
    [{}, 'inUse'],
    [{ passive: true }, 'notFound'],
  ])("a declaration with %j reports the leader's error %s", (more, kind) => {
    const { node, queue, declare } = start()
    queue.declared = (respond) => node.time.soon(() => respond({ ok: false, error: { kind } }))
    declare('q', more)
    expect(node.run().at(-1)).toEqual({ kind, entity: 'queue', name: 'q', vhost: '/' })
  })

  test.each([
    ['q', { passive: true }],
    [`${REPLY_QUEUE}.${Buffer.from('b').toString('base64url')}.secret`, {}],
  ])('the channel is busy while another node is asked about %s', (name, more) => {
    const { channel, declare } = start()
    declare(name, more)
    expect(channel.isBusy).toBe(true)
  })
})

describe('deleting', () => {
  test.each([
    [undefined, 5],
    [{ kind: 'notFound' }, 0],
  ])("after the leader's response %j, %i messages are reported", (error, messages) => {
    const { node, queue, channel, remove } = start()
    Object.assign(queue, { error, value: 5 })
    remove('q')
    expect([channel.isBusy, node.run()]).toEqual([true, ['q: delete', { done: [messages] }]])
  })

  test('a queue that this node has not applied yet is deleted', () => {
    const { node, remove } = start()
    node.service.unapplied.push(queueDeclaration('new'))
    remove('new')
    expect(node.run().slice(0, 2)).toEqual(['barrier', 'new: delete'])
  })

  test.each([
    [{}, 'q: delete'],
    [{ ifUnused: true }, { kind: 'conditionalDeleteUnsupported', ifUnused: true }],
    [{ ifEmpty: true }, { kind: 'conditionalDeleteUnsupported', ifUnused: false }],
  ])('a quorum queue is deleted only without conditions (%j)', (conditions, effect) => {
    const { node, remove } = start(QUORUM)
    remove('q', conditions)
    expect(node.take()).toMatchObject([effect])
  })
})

test("the channel is busy while it purges, and reports the leader's error", () => {
  const { node, queue, channel, done } = start()
  queue.error = { kind: 'inUse' }
  channel.purgeQueue('q', done)
  expect([channel.isBusy, node.run()]).toMatchObject([true, ['q: purge', { kind: 'inUse' }]])
})

test.each([[{ durable: false }], [{ durable: true, exclusive: true }]])(
  'a queue declared with %j is transient',
  (flags) => {
    const { node, declare } = start()

    declare('new', flags)
    node.run()

    expect(node.queue('new').record.durable).toBe(false)
  },
)

test('each server-named queue of a channel has its own name', () => {
  const { node, declare } = start()

  const [first, second] = [1, 2].map(() => {
    declare('')
    return node.run().at(-1).done[0].queue
  })

  expect(second).not.toBe(first)
})

describe('the queue of an unreachable node', () => {
  function unreachable(durable = false) {
    const started = start()
    const { node } = started
    node.service.addNode('b')
    node.declare('far', {}, { leader: 'b', durable })
    node.service.commit({ kind: 'nodeUnreachable', node: 'b', incarnation: 1, returns: 0 })
    return started
  }

  test('a transient one can be deleted, and the channel is busy until then', () => {
    const { node, channel, remove } = unreachable()

    remove('far')
    while (channel.isBusy && node.time.step());

    expect(node.take().at(-1)).toEqual({ done: [0] })
    expect(node.service.current.queue('/', 'far')).toBeUndefined()
  })

  test.each([
    [false, { ifUnused: true }],
    [false, { ifEmpty: true }],
    [true, {}],
  ])('its deletion (durable: %s) with %j needs its leader', (durable, conditions) => {
    const { node, remove } = unreachable(durable)

    remove('far', conditions)

    expect(node.run().at(-1)).toMatchObject({ kind: 'leaderDown' })
  })

  test('its deletion times out without a quorum', () => {
    const { node, remove } = unreachable()
    node.service.unavailable = 'no quorum'

    remove('far')

    expect(node.run().at(-1)).toMatchObject({ kind: 'timedOut' })
  })

  test('a request waits for the leader before the queue is marked down', () => {
    const { node, queue, remove } = start()
    queue.isDown = true

    remove('q')
    expect(node.run(500)).toEqual([])

    queue.isDown = false
    expect(node.run(500)).toContain('q: delete')
  })
})

test('balanced streams spread over the nodes, however the other queues are placed', () => {
  const { node, declare } = start()
  const table = plainToTable({ 'x-queue-type': 'stream', 'x-queue-leader-locator': 'balanced' })
  node.service.addNode('b')
  for (const name of ['r', 's']) node.declare(name)

  const leaders = ['first', 'second'].map((name) => {
    declare(name, { arguments: table })
    node.run()
    return node.queue(name).record.leader
  })

  expect(leaders.sort()).toEqual(['a', 'b'])
})

import { setImmediate as nextTurn } from 'node:timers/promises'
import { tableToPlain } from '@warren/codec'
import { SCHEDULE_QUEUE } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import {
  binding,
  definedNode,
  delayedExchange,
  permission,
  queue,
  recordOf,
  topicPermission,
  user,
} from '../../test-support/defined-node.ts'
import { plainMessages, ScriptedQueue, stopClocks } from '../../test-support/scripted-messages.ts'
import { MoveJob } from './move-job.ts'
import { forecastMove } from './move-scan.ts'

const ORIGIN = { kind: 'origin' }
const AS_ANN = { user: 'ann', isLimited: true }
const toQueue = (name) => ({ kind: 'queue', name })
const toExchange = (name, routingKey) => ({ kind: 'exchange', name, routingKey })
const deadLettered = (name, death = {}) => ({
  headers: { 'x-death': [{ queue: name, ...death }, { queue: 'earlier' }] },
})

/** By default, ctl moves all messages from `source` to `target`. */
function setUp(messages, given = {}, sourceName = 'source') {
  const place = definedNode({
    users: [user('ann')],
    permissions: [permission('ann', { write: '^(amq\\.(default|topic)|target)$' })],
    topic_permissions: [topicPermission('ann')],
    queues: [
      queue('source'),
      queue('target'),
      queue('private'),
      queue('picky', { 'x-jms-selector': "colour = 'red'" }),
    ],
    exchanges: [delayedExchange('later')],
    bindings: [
      binding('amq.topic', 'target', { routing_key: '#' }),
      binding('later', 'target', { routing_key: 'key' }),
    ],
  })
  const clock = stopClocks()
  const source = new ScriptedQueue(place.app, messages)
  const record = { ...recordOf(place, 'source'), name: sourceName }
  const order = { select: { kind: 'all' }, to: toQueue('target'), isCopy: false, isLimited: false, ...given }
  const job = new MoveJob(place.app, record, order, { id: '1.rabbit@a', total: messages.length })
  const run = () => job.run().then(() => job.facts)
  return { source, clock, job, run, forecast: () => forecastMove(place.app, record, order) }
}

describe('a job', () => {
  test('moves all messages, and keeps its figures after its end', async () => {
    const { source, clock, job, run } = setUp(plainMessages(4))
    source.onRead = () => {
      clock.elapsedMs += 500
    }

    await run()
    clock.elapsedMs += 9000

    expect(source.indexes).toEqual([])
    expect(job.facts).toMatchObject({
      id: '1.rabbit@a',
      queue: 'source',
      state: 'done',
      reason: null,
      done: 4,
      failed: 0,
      skipped: 0,
      total: 4,
      rate: 2,
      ended: job.facts.started + 2000,
    })
  })

  test('leaves the messages that arrive after its start', async () => {
    // The job lists 256 indexes at a time, so it lists the last ones after the arrival.
    const { source, run } = setUp(plainMessages(257), { to: { kind: 'nowhere' } })
    source.onRead = (index) => index === 1 && source.add({})

    await run()

    expect(source.indexes).toEqual([258])
    expect(source.published).toEqual([])
  })

  test.each([
    [{ kind: 'all' }, [4], { unacked: 1 }],
    [{ kind: 'first', count: 2 }, [3, 4], {}],
    [{ kind: 'first', count: 1, filter: { contains: 'hit' } }, [1, 3, 4], { not_matched: 1 }],
    [{ kind: 'found', filter: { contains: 'hit' } }, [1, 4], { not_matched: 2 }],
    [{ kind: 'indexes', indexes: [3, 9] }, [1, 2, 4], { not_found: 1 }],
  ])('that selects %j leaves the messages %j', async (select, left, reasons) => {
    const { source, run } = setUp([{}, { body: 'hit' }, { body: 'hit' }, { state: 'unacked' }], { select })

    expect((await run()).skipped_reasons).toEqual(reasons)
    expect(source.indexes).toEqual(left)
  })

  test('lets other work run, and does not report a message that is consumed meanwhile', async () => {
    const { source, clock, run } = setUp(plainMessages(3))
    source.onRead = () => {
      clock.elapsedMs += 50
    }
    setImmediate(() => source.messages.delete(3))

    expect(await run()).toMatchObject({ done: 2, skipped: 0 })
  })

  test('moves exactly the requested number, although a move in flight fails', async () => {
    const { source, run } = setUp(plainMessages(5), { select: { kind: 'first', count: 2 } })
    source.schedule = setImmediate
    source.isAccepted = (index) => index !== 1

    expect(await run()).toMatchObject({
      state: 'failed',
      done: 2,
      failed: 1,
      reason: expect.stringMatching(/the destination refused 1 message\b/),
    })
    expect(source.indexes).toEqual([1, 4, 5])
  })

  test('that is stopped completes the move in flight and starts no other', async () => {
    const { source, job, run } = setUp(plainMessages(3))
    source.schedule = setImmediate
    source.onRead = () => job.stop()

    expect(await run()).toMatchObject({ state: 'stopped', done: 1 })
  })

  test('moves no more messages than its rate allows', async () => {
    const { clock, job, run } = setUp(plainMessages(9), { rate: 2 })
    clock.elapsedMs = 1500
    setImmediate(() => job.stop())

    expect(await run()).toMatchObject({ state: 'stopped', done: 3 })
  })

  test('waits until the destination has capacity again', async () => {
    const { source, job, run } = setUp(plainMessages(3), { select: { kind: 'first', count: 3 } })
    source.hasCapacity = () => source.published.length === 0

    const ended = run()
    await nextTurn()
    expect(job.facts).toMatchObject({ state: 'running', done: 1 })

    source.hasCapacity = () => true
    expect(await ended).toMatchObject({ state: 'done', done: 3 })
  })

  test('fails on a node that does not lead the queue', async () => {
    const { source, run } = setUp([{}], { select: { kind: 'indexes', indexes: [1] } })
    source.isLed = false

    expect(await run()).toMatchObject({ state: 'failed', reason: expect.stringContaining('leader changed') })
  })

  test('fails at a leader change, without waiting for the move in flight', async () => {
    const { source, run } = setUp(plainMessages(3))
    source.schedule = vi.fn(() => {
      source.isLed = false
    })

    expect(await run()).toMatchObject({ state: 'failed', reason: expect.stringContaining('leader changed') })
    expect(source.schedule, 'no further move starts').toHaveBeenCalledTimes(1)
  })

  test.each([new Error('broken'), 'broken'])('reports an exception as its reason (%#)', async (error) => {
    const { source, run } = setUp([{}])
    source.onRead = () => {
      throw error
    }

    expect(await run()).toMatchObject({ state: 'failed', reason: 'broken' })
  })

  test('ends when its destination queue has refused 20 messages in a row', async () => {
    const { source, run } = setUp(plainMessages(30))
    source.isAccepted = (index) => index === 3 // The first two refusals are not part of the 20.

    expect(await run()).toMatchObject({
      done: 1,
      reason: 'the destination refused 22 messages; full or unavailable: target',
    })
  })

  test('stops publishing to a blocked origin, and still serves the others', async () => {
    const { source, run } = setUp([...new Array(25).fill(deadLettered('private')), deadLettered('target')], {
      to: ORIGIN,
    })
    source.isAccepted = (index) => index === 26

    expect(await run()).toMatchObject({ done: 1, failed: 25 })
    expect(source.published.filter(({ routingKey }) => routingKey === 'private')).toHaveLength(20)
  })
})

describe('a message', () => {
  const badTime = { headers: { 'x-deliver-at': 'soon' } }

  test.each([
    ['no_origin', 'it was never dead-lettered', {}, { to: ORIGIN }],
    ['no_origin', 'its x-death header is malformed', deadLettered(7), { to: ORIGIN }],
    ['gone', 'its origin was deleted', deadLettered('deleted'), { to: ORIGIN }],
    ['unroutable', 'no binding matches', {}, { to: toExchange('amq.direct') }],
    ['excluded', 'the selector would discard it', { headers: { colour: 'blue' } }, { to: toQueue('picky') }],
    ['invalid_deliver_at', 'its due time is unreadable', badTime, { to: toExchange('later') }],
    ['refused', 'the user may not write to its origin', deadLettered('private'), { ...AS_ANN, to: ORIGIN }],
    [
      'refused',
      'the user may not use its routing key',
      { routingKey: 'us' },
      { ...AS_ANN, to: toExchange('amq.topic') },
    ],
    [
      'refused',
      'the user may not use its CC key',
      { routingKey: 'eu', headers: { CC: ['us'] } },
      { ...AS_ANN, to: toExchange('amq.topic') },
    ],
  ])('is skipped as %s if %s', async (reason, _why, message, order) => {
    const { source, run, forecast } = setUp([message], order)

    expect(await forecast()).toMatchObject({ targets: [], skipped: { [reason]: 1 } })
    expect(await run()).toMatchObject({ state: 'done', skipped: 1, skipped_reasons: { [reason]: 1 } })
    expect(source.indexes).toEqual([1])
  })

  test.each([
    ['a permitted queue', {}, AS_ANN, { exchange: '', routingKey: 'target' }],
    [
      'a queue that an authentication backend has permitted',
      {},
      { user: 'ann', to: toQueue('private') },
      { routingKey: 'private' },
    ],
    ['an ordinary queue, whatever its due time', badTime, {}, { routingKey: 'target' }],
    [
      'an exchange with its own keys',
      { routingKey: 'eu', headers: { CC: ['eu2'] } },
      { ...AS_ANN, to: toExchange('amq.topic') },
      { exchange: 'amq.topic', routingKey: 'eu', extraKeys: ['eu2'] },
    ],
    [
      'an exchange with only the given key',
      { headers: { CC: ['us'] } },
      { to: toExchange('amq.topic', 'new') },
      { routingKey: 'new', extraKeys: [], hiddenKeys: [] },
    ],
    [
      'its origin with its original address',
      deadLettered('target', { exchange: 'x', 'routing-keys': ['k'] }),
      { to: ORIGIN },
      { exchange: '', routingKey: 'target', address: { exchange: 'x', routingKey: 'k' } },
    ],
  ])('is published to %s', async (_where, message, order, target) => {
    const { source, run } = setUp([message], order)

    await run()

    expect(source.published).toMatchObject([target])
  })

  test('keeps its address if x-death names no exchange', async () => {
    const { source, run } = setUp([deadLettered('target')], { to: ORIGIN })

    await run()

    expect(source.published[0].address).toBeUndefined()
  })

  test('lists its last ten moves, newest first', async () => {
    const earlier = Array.from({ length: 10 }, (_, index) => ({ queue: `q${index}` }))
    const { source, run } = setUp([{ headers: { own: 1, 'x-moved': earlier } }])

    await run()

    expect(tableToPlain(source.published[0].headers)).toMatchObject({
      own: 1,
      'x-moved': [{ queue: 'source', by: 'ctl' }, ...earlier.slice(0, 9)],
    })
  })

  test.each([
    ['amq.delayed.later', 'target'],
    ['source', 'amq.delayed.later'],
  ])('with a delay that is moved from %s to the delayed exchange reaches %s', async (from, name) => {
    const { forecast } = setUp([{ headers: { 'x-delay': 5000 } }], { to: toExchange('later') }, from)

    expect((await forecast()).targets).toEqual([{ queue: name, messages: 1 }])
  })

  test.each([
    [ORIGIN, 'amq.topic'],
    [toQueue('target'), ''],
  ])('that was scheduled and dropped is moved to %j through the exchange %j', async (to, name) => {
    const { source, run } = setUp([{ exchange: 'amq.topic' }], { to }, `amq.dropped.${SCHEDULE_QUEUE}`)

    await run()

    expect(source.published).toMatchObject([{ exchange: name }])
  })
})

describe('a dry run', () => {
  const skipped = { no_origin: 0, gone: 0, unroutable: 0, refused: 0 }
  const toTarget = (messages, scanned) => ({ targets: [{ queue: 'target', messages }], scanned })

  test.each([
    [{}, toTarget(3, 4)],
    [{ isCopy: true }, toTarget(4, 4)],
    [{ select: { kind: 'first', count: 2 } }, toTarget(2, 3)],
    [{ select: { kind: 'found', filter: { contains: 'hit' } } }, toTarget(1, 4)],
    [{ select: { kind: 'indexes', indexes: [1, 9] }, isCopy: true }, toTarget(1, 2)],
    [{ to: { kind: 'nowhere' } }, { targets: [], deleted: 3, scanned: 4 }],
  ])('of %j counts the messages and changes nothing', async (order, expected) => {
    const { source, forecast } = setUp([{}, { state: 'unacked' }, { state: 'delayed' }, { body: 'hit' }], order)

    expect(await forecast()).toEqual({ ...expected, skipped, end: true })
    expect(source.indexes).toEqual([1, 2, 3, 4])
  })

  test('ends after a second', async () => {
    const { source, clock, forecast } = setUp(plainMessages(5))
    source.onRead = () => {
      clock.elapsedMs += 600
    }

    expect(await forecast()).toMatchObject({ scanned: 2, end: false })
  })

  test('lets other work run, and counts nothing after a leader change', async () => {
    const { source, clock, forecast } = setUp(plainMessages(3))
    source.onRead = () => {
      clock.elapsedMs += 50
    }
    setImmediate(() => {
      source.isLed = false
    })

    expect((await forecast()).targets).toEqual([{ queue: 'target', messages: 1 }])
  })
})

test('moves in flight count towards the requested number', async () => {
  const { source, run } = setUp(plainMessages(3), { select: { kind: 'first', count: 2 } })
  source.schedule = setImmediate

  await run()

  expect(source.indexes).toEqual([3])
})

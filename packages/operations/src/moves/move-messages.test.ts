import { setImmediate as nextTurn } from 'node:timers/promises'
import { ok } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import {
  addPeer,
  asAnn,
  containing,
  definedNode,
  disconnectPeer,
  exchange,
  failure,
  queue,
  recordOf,
  stream,
  succeeded,
} from '../../test-support/defined-node.ts'
import { plainMessages, ScriptedQueue, stopClocks } from '../../test-support/scripted-messages.ts'
import { runAction, runOnQueue } from '../registry/run-action.ts'
import { findJob, jobShortfall, listJobs, moveMessages, showJob, stopJob, toPublishTo } from './move-messages.ts'

const ALL = { kind: 'all' }
const toQueue = (name) => ({ kind: 'queue', name })
const toExchange = (name, fields = {}) => ({ kind: 'exchange', name, ...fields })

function setUp() {
  const place = definedNode({
    queues: [queue('source'), queue('target'), stream('s')],
    exchanges: [{ ...exchange('inner'), internal: true }],
  })
  stopClocks()
  return { place, source: new ScriptedQueue(place.app, plainMessages(3)) }
}

function move(context, input = {}, record = recordOf(context, 'source')) {
  return runOnQueue(context, moveMessages, record, {
    select: ALL,
    to: toQueue('target'),
    isCopy: false,
    isDryRun: true,
    ...input,
  })
}

describe('starting a move', () => {
  test.each([
    [ALL, 3],
    [{ kind: 'first', count: 2 }, 2],
    [{ kind: 'first', count: 9 }, 3],
    [{ kind: 'indexes', indexes: [2] }, 1],
  ])('of %j runs a job for %i messages in the background', async (select, total) => {
    const { place } = setUp()

    const { id } = succeeded(await move(place, { select, isDryRun: false }))
    await nextTurn()

    expect(await findJob(place, id)).toMatchObject({ state: 'done', total, done: total })
  })

  test.each([
    ['missing', "'absent' does not exist", { to: toQueue('absent') }],
    ['missing', "'x' does not exist", { to: toExchange('x') }],
    ['invalid', 'is the source queue', { to: toQueue('source') }],
    ['invalid', 'internal exchange', { to: toExchange('inner') }],
    ['invalid', 'both copied and deleted', { to: { kind: 'nowhere' }, isCopy: true }],
    ['invalid', 'longer than 255 bytes', { to: toExchange('amq.direct', { routingKey: 'é'.repeat(128) }) }],
  ])('is refused as %s: %s', async (kind, text, input) => {
    expect(await move(setUp().place, input)).toEqual(failure(kind, text))
  })

  test.each([{ kind: 'origin' }, { kind: 'nowhere' }, toExchange('amq.topic', { routingKey: 'k'.repeat(255) })])(
    'to $kind as a dry run starts no job',
    async (to) => {
      const { place } = setUp()

      expect(await move(place, { to })).toMatchObject(ok({ scanned: 3 }))
      expect(place.app.jobs.list()).toEqual([])
    },
  )

  test('is refused for a stream and for pending transactions', async () => {
    const { place } = setUp()

    expect(await move(place, {}, recordOf(place, 's'))).toEqual(failure('rejected', 'from a stream'))
    expect(await move(place, {}, { ...recordOf(place, 'source'), name: 'amq.transactions.tx' })).toEqual(
      failure('rejected', 'commit or roll back'),
    )
  })

  test.each([
    [{ kind: 'origin' }, failure('rejected', 'authentication backend')],
    [toExchange('amq.topic'), failure('rejected', 'authentication backend')],
    [toExchange('amq.direct'), ok({ skipped: { refused: 0 } })],
    [toQueue('target'), ok({ skipped: { refused: 0 } })],
  ])(
    'for a user of an authentication backend needs a permission that is the same for all messages: %j',
    async (to, outcome) => {
      const context = asAnn(setUp().place)
      context.user.principal.permissions = {}

      expect(await move(context, { to })).toMatchObject(outcome)
    },
  )

  test('fails if the latest metadata shows that the queue was deleted', async () => {
    const { place } = setUp()
    const { uid } = recordOf(place, 'source')
    place.app.barrier = async () => place.app.do({ kind: 'deleteQueue', vhost: '/', name: 'source', uid, force: false })

    expect(await move(place)).toMatchObject(failure('unavailable', 'retry in a moment'))
  })

  test('fails while too many jobs are running', async () => {
    const { place } = setUp()
    while (place.app.jobs.hasCapacity) place.app.jobs.add({ facts: { state: 'running' } })

    expect(await move(place, { isDryRun: false })).toMatchObject(failure('unavailable', 'too many jobs'))
  })
})

const publish = (name, ...routingKeys) => ({ kind: 'publish', name, routingKeys })

test.each([
  [{ kind: 'nowhere' }, []],
  [{ kind: 'origin' }, [publish('')]],
  [toExchange('x'), [publish('x')]],
  [toExchange('x', { routingKey: 'k' }), [publish('x', 'k')]],
  [toQueue('q'), [publish(''), { access: 'write', kind: 'queue', name: 'q' }]],
])('a move to %j needs the permissions of a publish', (to, required) => {
  expect(toPublishTo(to)).toEqual(required)
})

test.each([
  [{}, ALL, []],
  [{ state: 'stopped' }, ALL, ['job 1 stopped']],
  [{ state: 'failed', reason: 'full' }, ALL, ['job 1 failed: full']],
  [{ skipped_reasons: { not_matched: 5, gone: 1 } }, ALL, containing(['1 skipped (gone)'])],
  [{ skipped_reasons: { gone: 1 } }, { kind: 'first', count: 2 }, []],
  [{ skipped_reasons: { gone: 1 } }, { kind: 'first', count: 3 }, containing(['1 skipped (gone)'])],
])('the shortfall of a job with %j that selected %j names only its problems', (facts, select, lines) => {
  expect(
    jobShortfall({ id: '1', state: 'done', reason: null, done: 2, skipped_reasons: {}, ...facts }, select),
  ).toEqual(lines)
})

describe('the jobs of the cluster', () => {
  function withJobs(tag = 'ctl') {
    const place = definedNode()
    const peer = addPeer(place)
    const stopped = []
    const add = ({ app }, facts) => app.jobs.add({ facts, stop: () => stopped.push(facts.id) })
    add(place, { id: '1.rabbit@a', user: 'ann', vhost: '/', started: 1 })
    add(peer, { id: '2.rabbit@b', user: 'bob', vhost: '/', started: 2 })
    add(peer, { id: '3.rabbit@b', user: 'ann', vhost: 'other', started: 3 })
    return { context: tag === 'ctl' ? place : asAnn(place, tag), stopped }
  }

  test.each([
    ['ctl', [3, 2, 1]],
    ['monitoring', [2, 1]],
    ['management', [1]],
  ])('that are visible to %s are listed newest first', async (tag, times) => {
    expect(succeeded(await runAction(withJobs(tag).context, listJobs, {})).map(({ started }) => started)).toEqual(times)
  })

  test('of another user are not shown', async () => {
    expect(await runAction(withJobs('management').context, showJob, { id: '2.rabbit@b' })).toEqual(failure('missing'))
  })

  test.each([
    ['ctl', '2.rabbit@b', ok(undefined)],
    ['administrator', '2.rabbit@b', ok(undefined)],
    ['management', '1.rabbit@a', ok(undefined)],
    ['monitoring', '2.rabbit@b', failure('forbidden')],
    ['management', '2.rabbit@b', failure('missing')],
    ['ctl', '9.rabbit@b', failure('missing')],
  ])('are stopped only by their owner, an administrator or ctl: %s, %s', async (tag, id, outcome) => {
    const { context, stopped } = withJobs(tag)

    expect(await runAction(context, stopJob, { id })).toEqual(outcome)
    expect(stopped).toEqual(outcome.ok ? [id] : [])
  })

  test.each([
    ['2.rabbit@b', 'unavailable'],
    ['2.rabbit@unknown', 'missing'],
  ])('need an answer of their node: %s is %s', async (id, kind) => {
    const { context } = withJobs()
    disconnectPeer(context)

    expect(await runAction(context, stopJob, { id })).toEqual(failure(kind))
    expect(await findJob(context, id)).toBeUndefined()
  })
})

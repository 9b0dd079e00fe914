import { IDLE_STATISTICS } from '@warren/broker'
import { fail } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { definedNode, failure, queue, recordOf, succeeded } from '../../test-support/defined-node.ts'
import { plainMessages, ScriptedQueue, stopClocks } from '../../test-support/scripted-messages.ts'
import { purgeQueue } from '../queues/queue-removal.ts'
import { checkEffects } from '../registry/check-effects.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { moveMessages } from './move-messages.ts'

const MOVE = { select: { kind: 'all' }, to: { kind: 'queue', name: 'target' }, isCopy: false, isDryRun: false }

function setUp(count: number) {
  const place = definedNode({ queues: [queue('source'), queue('target')] })
  const clock = stopClocks()
  const source = new ScriptedQueue(place.app, plainMessages(count))
  const waitingRange = () => ({ first: source.indexes[0], last: source.indexes.at(-1), count: source.messages.size })
  place.app.leaderQueue = () => ({ mover: source, waitingRange })
  place.app.queueStatistics = async () => IDLE_STATISTICS
  const record = recordOf(place, 'source')
  const check = async (action, input, intent, queue = record) =>
    succeeded(await checkEffects(place, action, { intent, input, queue }))
  return { place, clock, source, record, check }
}

test('a scan that runs out of time gives an upper limit, and the move still spares later messages', async () => {
  const { place, clock, source, record, check } = setUp(10)
  source.onRead = () => {
    clock.elapsedMs += 400
  }
  const { effects } = await check(moveMessages, MOVE, { kind: 'dryRun' })
  expect(effects.messages).toMatchObject([{ fate: 'moved', count: 10, at_most: true }])

  source.add({})
  const { confirmed } = await check(moveMessages, MOVE, { kind: 'confirmed', confirmation: effects.confirmation })
  succeeded(await runOnQueue({ ...place, confirmed }, moveMessages, record, MOVE))
  await vi.waitFor(() => expect(place.app.jobs.list()[0].state).toBe('done'))
  expect(source.indexes).toEqual([11])
})

test.each([
  ['purge', purgeQueue, {}],
  ['move', moveMessages, MOVE],
])('the dry run of a %s says that a leader has not responded', async (_, action, input) => {
  const { place, record, check } = setUp(3)
  place.app.purgeQueue = vi.fn()
  place.app.askPeer = async () => fail({ kind: 'unavailable', text: 'timed out' })
  const remote = { ...record, leader: 'other' }
  const { effects } = await check(action, input, { kind: 'dryRun' }, remote)
  expect(effects.summary[0]).toContain('is not responding')
  expect(effects.summary.at(-1)).toContain('the action has no limit')
  expect(effects.unknown, 'the source, and the target of a move').toHaveLength(action === moveMessages ? 2 : 1)

  const confirmed = { positionOf: () => '1.3.3' }
  expect(await runOnQueue({ ...place, confirmed }, action, remote, input)).toMatchObject(failure('unavailable'))
  expect(place.app.purgeQueue).not.toHaveBeenCalled()
})

test.each(['', '1.2', '1.x.3', '-1.2.3', '1.2.1e99', '1.9.3.4', '1.9.3.4-x', `1.9.3${'.4-5'.repeat(33)}`])(
  'the position %j is refused',
  async (position) => {
    const { place, record } = setUp(3)
    const context = { ...place, confirmed: { positionOf: () => position } }
    expect(await runOnQueue(context, moveMessages, record, MOVE)).toMatchObject(failure('invalid'))
  },
)

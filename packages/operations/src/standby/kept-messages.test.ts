import { MAY_UNDO_DELETION, NO_EFFECTS } from '@warren/salvage'
import { expect, test, vi } from 'vitest'
import { failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { discardKeptMessages, listKeptMessages, republishKeptMessages } from './kept-messages.ts'

const ENTRY = { vhost: '/', queue: 'q', kind: 'queue', node: 'rabbit@b', messages: 2, reason: '' }

function saved(changes = {}) {
  return { entries: [ENTRY], unanswered: [], isRepublishing: false, ...changes }
}

function clusterWith(outcome) {
  const cluster = new OperatorCluster('a')
  const respond = () => vi.fn(async () => outcome)
  cluster.app.savedMessages = { list: respond(), republish: respond(), discard: respond() }
  return cluster
}

test('the list warns about a node that did not respond', async () => {
  const list = await clusterWith(saved({ unanswered: ['rabbit@c'] })).result(listKeptMessages)

  expect(list).toEqual({ entries: [ENTRY], warnings: [expect.stringContaining('rabbit@c did not respond')] })
})

test.each([{}, { all: true, vhost: '/' }, { all: true, queue: 'q' }])(
  'the ambiguous selection %j discards nothing',
  async (input) => {
    const cluster = clusterWith(saved())

    expect(await cluster.run(discardKeptMessages, input)).toMatchObject(failure('invalid'))
    expect(cluster.app.savedMessages.discard).not.toHaveBeenCalled()
  },
)

test.each([
  [{ all: true }, {}],
  [{ vhost: 'v' }, { vhost: 'v' }],
  [{ queue: 'q' }, { vhost: '/', queue: 'q' }],
])('%j discards the messages of %j', async (input, selection) => {
  const cluster = clusterWith(saved())

  const { message } = await cluster.result(discardKeptMessages, input)

  expect(cluster.app.savedMessages.discard).toHaveBeenCalledWith(selection, { isDryRun: false })
  expect(message).toBe("2 kept messages discarded:\n  queue 'q' in vhost '/', on node rabbit@b: 2")
})

test.each([
  ['discard', discardKeptMessages],
  ['republish', republishKeptMessages],
])('a dry run does not %s messages', async (method, action) => {
  const cluster = clusterWith(saved())

  const { message } = await cluster.result(action, { all: true, dry_run: true })

  expect(cluster.app.savedMessages[method]).toHaveBeenCalledWith({}, expect.objectContaining({ isDryRun: true }))
  expect(message).toContain('nothing was changed')
})

test.each([
  [0, /^No kept messages were found.$/],
  [20, /rabbit@b: 2$/],
  [23, /and 3 more$/],
])('the report on %i queues matches %s', async (count, text) => {
  const cluster = clusterWith(saved({ entries: Array(count).fill(ENTRY) }))

  expect((await cluster.result(discardKeptMessages, { all: true })).message).toMatch(text)
})

test.each([
  ['that has ended', false, false, undefined, 'republished'],
  ['without --wait', true, false, { timeoutMs: 0 }, 'republishing'],
  ['for a caller that cannot wait', true, true, undefined, 'republishing'],
])('republishing %s returns at once', async (_, isRepublishing, wait, waiter, outcome) => {
  expect(
    await clusterWith(saved({ isRepublishing })).result(republishKeptMessages, { all: true, wait }, { waiter }),
  ).toMatchObject({ outcome })
})

test('a wait that times out is no success', async () => {
  const outcome = await clusterWith(saved({ isRepublishing: true })).run(
    republishKeptMessages,
    { all: true, wait: true },
    { waiter: { timeoutMs: 0 } },
  )

  expect(outcome).toMatchObject(failure('unavailable', 'has not finished yet'))
})

test('a wait reports each state once, and ends when the nodes that have messages have finished', async () => {
  const running = saved({ isRepublishing: true })
  const blocked = saved({ isRepublishing: true, entries: [{ ...ENTRY, reason: 'queue is full' }] })
  const states = [
    running,
    running,
    blocked,
    undefined,
    saved({ unanswered: ['rabbit@b'] }),
    saved({ unanswered: ['rabbit@c'] }),
  ]
  const cluster = clusterWith(running)
  cluster.app.savedMessages.list = async () => (states.length > 0 ? states.shift() : expect.unreachable())
  const progress = []
  const waiter = { timeoutMs: Infinity, report: (text) => progress.push(text) }

  const { outcome } = await cluster.result(republishKeptMessages, { all: true, wait: true }, { waiter })

  expect(outcome).toBe('republished')
  expect(progress).toEqual([
    'Messages left: 2 ...',
    'Messages left: 2 (queue is full) ...',
    'Waiting for the application on node rabbit@a to start ...',
    'Waiting for rabbit@b to respond ...',
  ])
})

test('a wait fails if messages stay kept until the decision is forced (DECISION-5)', async () => {
  const cluster = clusterWith(saved({ isRepublishing: true }))
  cluster.app.savedMessages.list = async () => saved({ entries: [{ ...ENTRY, reason: MAY_UNDO_DELETION }] })
  const waiter = { timeoutMs: Infinity, report: () => {} }

  const outcome = await cluster.run(republishKeptMessages, { all: true, wait: true }, { waiter })
  expect(outcome).toMatchObject(failure('conflict', '2 kept messages not republished'))

  await cluster.run(republishKeptMessages, { all: true, force: true })
  expect(cluster.app.savedMessages.republish).toHaveBeenLastCalledWith({}, { isDryRun: false, isForced: true })
})

test('kept messages can be republished through a standby node', async () => {
  const cluster = clusterWith(saved())
  cluster.app.isStandby = true

  expect(await cluster.result(republishKeptMessages, { all: true })).toMatchObject({ outcome: 'republished' })
})

test.each([
  [undefined, 'not checked'],
  [{ waiting: 2, reason: 'the queue is full' }, '2 would wait, because the queue is full'],
  [{ superseded: 1 }, '1 would be skipped'],
  [{ expired: 1 }, '1 would expire'],
  [{ removesOlder: true }, 'lose its oldest messages'],
  [{ mayRestoreKeys: true }, 'deleted keys or cleared topics can return'],
  [{ declares: true }, 'would be declared again'],
])('a dry run names the effect %j, however long the list is', async (effect, text) => {
  const harmless = Array(30).fill({ ...ENTRY, preview: NO_EFFECTS })
  const cluster = clusterWith(
    saved({ entries: [...harmless, { ...ENTRY, preview: effect && { ...NO_EFFECTS, ...effect } }] }),
  )

  const { message } = await cluster.result(republishKeptMessages, { all: true, dry_run: true })

  expect(message).toContain(text)
  expect(message).not.toContain('Nothing would be lost')
})

test('republishing names the deleted queues that it skips', async () => {
  const cluster = clusterWith(saved({ entries: [], skipped: [ENTRY] }))

  const { message } = await cluster.result(republishKeptMessages, { all: true })

  expect(message).toMatch(/^Not included: 2 kept messages of deleted queues.*\n {2}queue 'q'/)
})

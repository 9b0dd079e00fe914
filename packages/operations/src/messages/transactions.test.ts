import { ManualTime } from '@warren/fakes'
import { ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { definedNode, exchange, failure, recordOf, succeeded } from '../../test-support/defined-node.ts'
import { peeked } from '../../test-support/scripted-messages.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { decideTransaction, listTransactions, showTransaction } from './transactions.ts'

/** `large` and `small` are pending, and `undone` was rolled back. */
function setUp() {
  const place = definedNode({
    exchanges: [exchange('tx', 'x-transactional', { 'x-transactional-type': 'direct', 'x-check-queue': 'checks' })],
  })
  const record = recordOf(place, 'amq.transactions.tx')
  const timers = new ManualTime()
  const pending = new Map([
    ['large', { id: 'large', sinceMs: 10, checks: 2, first: 2, more: Array.from({ length: 149 }, (_, at) => at + 3) }],
    ['small', { id: 'small', sinceMs: 20, checks: 0, first: 200 }],
  ])
  const stored = {
    queue: { record },
    dependencies: { timers },
    message: (index) => peeked({ index }),
    readEach(indexes, _indexOf, visit, done) {
      for (const index of indexes) visit(index, stored.message(index))
      done()
    },
  }
  const transactions = {
    isLoaded: true,
    summary: { pending: 2, backlog: 7 },
    table: {
      pending,
      decisions: new Map([['undone', { outcome: 'rollback', atMs: 5 }]]),
      admit: ({ id }) => (pending.has(id) ? 'accepted' : 'refused'),
    },
    stored,
    decide: vi.fn((_id, _outcome, done) => done(true)),
  }
  place.app.servingBroker = { transactions: { of: () => transactions } }
  return { place, record, transactions, timers, run: (action, input) => runOnQueue(place, action, record, input) }
}

const COMMIT = { id: 'small', outcome: 'commit' }

test('only a transactional exchange has transactions', () => {
  const { place, record } = setUp()

  expect(listTransactions.queueOf(place.app.metadata, exchange('tx'))).toEqual(ok(record))
  expect(listTransactions.queueOf(place.app.metadata, exchange('amq.direct'))).toEqual(failure('invalid'))
})

test.each([
  [1, ['only the oldest 1 of 2 are listed']],
  [2, []],
])('the oldest %i pending transactions are listed', async (count, warnings) => {
  const rows = [
    { id: 'large', since: 10, messages: 150, checks: 2 },
    { id: 'small', since: 20, messages: 1, checks: 0 },
  ]

  const list = succeeded(await setUp().run(listTransactions, { count }))

  expect(list).toEqual({ pending: 2, backlog: 7, items: rows.slice(0, count) })
  expect(listTransactions.commands[0].output.rows(list).warnings).toEqual(warnings)
})

test.each([listTransactions, showTransaction, decideTransaction])(
  '$name is unavailable until the leader has loaded the transactions',
  async (action) => {
    const { transactions, run } = setUp()
    transactions.isLoaded = false

    expect(await run(action, COMMIT)).toEqual(failure('unavailable'))
  },
)

test('a pending transaction is shown with its first 100 messages', async () => {
  const shown = succeeded(await setUp().run(showTransaction, { id: 'large' }))

  expect(shown).toMatchObject({ state: 'pending', messages: 150 })
  expect(shown.items).toHaveLength(100)
})

test('a message that is removed during the read is omitted', async () => {
  const { transactions, run } = setUp()
  transactions.stored.message = () => undefined

  expect(await run(showTransaction, { id: 'small' })).toMatchObject(ok({ items: [] }))
})

test('a read that never ends fails at a deadline', async () => {
  const { transactions, timers, run } = setUp()
  transactions.stored.readEach = () => timers.advance(60_000)

  expect(await run(showTransaction, { id: 'small' })).toEqual(failure('unavailable'))
})

test.each([
  ['undone', ok({ id: 'undone', state: 'rollback', decided: 5 })],
  ['unknown', failure('missing')],
])('a transaction that is %s is shown without messages', async (id, outcome) => {
  expect(await setUp().run(showTransaction, { id })).toEqual(outcome)
})

test.each([
  [true, ok(null)],
  [false, failure('unavailable', 'repeat it')],
])('a decision succeeds only if it is confirmed (%s)', async (isConfirmed, outcome) => {
  const { transactions, run } = setUp()
  transactions.decide = (_id, _outcome, done) => done(isConfirmed)

  expect(await run(decideTransaction, COMMIT)).toEqual(outcome)
})

test.each([
  ['undone', failure('rejected', 'already decided: rollback')],
  ['unknown', failure('missing')],
])('a transaction that is %s cannot be committed', async (id, outcome) => {
  const { transactions, run } = setUp()

  expect(await run(decideTransaction, { ...COMMIT, id })).toEqual(outcome)
  expect(transactions.decide).not.toHaveBeenCalled()
})

test('no decision is written while too few replicas are in sync', async () => {
  const { record, transactions, run } = setUp()
  transactions.stored.queue.record = { ...record, syncSet: [] }

  expect(await run(decideTransaction, COMMIT)).toEqual(failure('unavailable'))
  expect(transactions.decide).not.toHaveBeenCalled()
})

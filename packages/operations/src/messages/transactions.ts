/** Lists, shows and decides the pending transactions of a transactional exchange, on the leader of its internal queue. */

import { type LogIndex, ok, type QueueUid } from '@warren/kernel'
import {
  type ExchangeRecord,
  isBelowMinimum,
  type Metadata,
  type QueueRecord,
  transactionQueueName,
} from '@warren/model'
import type { ExchangeTransactions } from '@warren/transactions'
import { z } from 'zod'
import type { AppControl } from '../node/node-control.ts'
import { defineQueueAction, type Outcome, refusal, unavailable } from '../registry/action.ts'
import { type FoundEffects, queueObject } from '../registry/effects.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { type MessageView, messageView } from './message-view.ts'

const LISTED_DEFAULT = 1_000
const LISTED_MAX = 10_000
/** With the limit of each payload, an answer stays below a megabyte of payloads. */
const SHOWN_MAX = 100
const PAYLOAD_BYTES_MAX = 4_096
/** A confirm takes milliseconds, or a few seconds while a replica fails. */
const WAIT_MS_MAX = 8_000
const ID = z.string().min(1).max(255)
const LIST_INPUT = z.object({
  count: z.int().min(1).max(LISTED_MAX).optional().describe('The most transactions to list; 1,000 by default'),
})
const SHOW_INPUT = z.object({ id: ID })
const DECIDE_INPUT = z.object({ id: ID, outcome: z.enum(['commit', 'rollback']) })
const NOT_READY = 'the transactions of this exchange are unavailable: its queue is changing leader or lacks a majority'

export type TransactionRow = {
  readonly id: string
  /** When its first message arrived, in milliseconds since 1970. */
  readonly since: number
  readonly messages: number
  /** The checks that the current leader has sent. */
  readonly checks: number
}

export type TransactionList = {
  readonly pending: number
  /** The messages of decided transactions that a target has yet to accept. */
  readonly backlog: number
  /** The oldest pending transactions. */
  readonly items: readonly TransactionRow[]
}

export type TransactionView =
  | (TransactionRow & { readonly state: 'pending'; readonly items: readonly MessageView[] })
  | { readonly id: string; readonly state: 'commit' | 'rollback' | 'dead-letter'; readonly decided: number }

type Pending = NonNullable<ReturnType<ExchangeTransactions['table']['pending']['get']>>

/** The internal queue of a transactional exchange. */
function transactionQueue(metadata: Metadata, { vhost, name }: ExchangeRecord): Outcome<QueueRecord> {
  const queue = metadata.queue(vhost, transactionQueueName(name))
  return queue === undefined
    ? refusal('invalid', `exchange '${name}' in vhost '${vhost}' is not a transactional exchange`)
    : ok(queue)
}

const TRANSACTIONAL_EXCHANGE = { name: 'exchange', text: 'Name of the transactional exchange' } as const

export const listTransactions = defineQueueAction({
  name: 'listTransactions',
  summary: 'List the pending transactions of an exchange, oldest first',
  input: LIST_INPUT,
  destroys: false,
  permission: { tag: 'management', exchange: 'read' },
  queueOf: transactionQueue,
  runsOn: 'queueLeader',
  run({ app }, { count = LISTED_DEFAULT }, uid): Outcome<TransactionList> {
    const transactions = loaded(app, uid)
    if (transactions === undefined) return unavailable(NOT_READY)
    const items: TransactionRow[] = []
    for (const transaction of transactions.table.pending.values()) if (items.push(rowOf(transaction)) === count) break
    const { pending, backlog } = transactions.summary
    return ok({ pending, backlog, items })
  },
  route: { at: 'GET /exchanges/:vhost/:name/transactions', section: 'Transactions', responds: 'json' },
  commands: [
    {
      name: 'list_transactions',
      section: 'Queues',
      summary: 'Lists the pending transactions of a transactional exchange, oldest first',
      usage: '[--vhost <vhost>] <exchange> [--count <count>] [--no-table-headers] [<column>, ...]',
      subject: TRANSACTIONAL_EXCHANGE,
      options: [
        {
          flags: '--count <count>',
          text: 'the most transactions to list, up to 10000 (default: 1000)',
          isNumber: true,
        },
      ],
      banner: "Listing transactions of exchange '<exchange>' in vhost '{vhost}' ...",
      output: {
        kind: 'list',
        preset: 'id since messages checks',
        columns: 'id since messages checks',
        kinds: { since: 'time' },
        rows: ({ items, pending }) => ({
          rows: items,
          warnings: pending > items.length ? [`only the oldest ${items.length} of ${pending} are listed`] : [],
        }),
      },
    },
  ],
})

/** Null for an unknown id. A forwarded refusal would lose its kind. */
export const transactionOnLeader = defineQueueAction({
  name: 'transactionOnLeader',
  summary: "Read a transaction on the leader of its exchange's queue",
  input: SHOW_INPUT,
  destroys: false,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  async run({ app }, { id }, uid): Promise<Outcome<TransactionView | null>> {
    const transactions = loaded(app, uid)
    if (transactions === undefined) return unavailable(NOT_READY)
    const decision = transactions.table.decisions.get(id)
    if (decision !== undefined) return ok({ id, state: decision.outcome, decided: decision.atMs })
    const transaction = transactions.table.pending.get(id)
    if (transaction === undefined) return ok(null)
    const items = await readMessages(transactions, [
      transaction.first,
      ...(transaction.more ?? []).slice(0, SHOWN_MAX - 1),
    ])
    return items === undefined ? unavailable(NOT_READY) : ok({ ...rowOf(transaction), state: 'pending', items })
  },
})

export const showTransaction = defineQueueAction({
  name: 'showTransaction',
  summary: 'Show the messages of a pending transaction, or its decision',
  input: SHOW_INPUT,
  destroys: false,
  permission: { tag: 'management', exchange: 'read' },
  queueOf: transactionQueue,
  async run(context, input, queue): Promise<Outcome<TransactionView>> {
    const found = await runOnQueue(context, transactionOnLeader, queue, input)
    if (!found.ok) return found
    return found.value === null ? unknownId(input.id) : ok(found.value)
  },
  route: { at: 'GET /exchanges/:vhost/:name/transactions/:id', section: 'Transactions', responds: 'json' },
  commands: [
    {
      name: 'show_transaction',
      section: 'Queues',
      summary: 'Shows the messages of a pending transaction, or its decision',
      subject: TRANSACTIONAL_EXCHANGE,
      arguments: [{ name: 'id', text: 'Transaction id' }],
      banner: "Showing transaction '<id>' of exchange '<exchange>' in vhost '{vhost}' ...",
      output: { kind: 'json' },
    },
  ],
})

/** The result is the decision that stands; null for an unknown id. */
export const decideOnLeader = defineQueueAction({
  name: 'decideOnLeader',
  summary: "Decide a transaction on the leader of its exchange's queue",
  input: DECIDE_INPUT,
  destroys: 'asStep',
  permission: { tag: 'management', queue: 'write' },
  runsOn: 'queueLeader',
  async run({ app }, { id, outcome }, uid): Promise<Outcome<string | null>> {
    const transactions = loaded(app, uid)
    if (transactions === undefined || isBelowMinimum(transactions.stored.queue.record)) return unavailable(NOT_READY)
    const { table } = transactions
    if (table.admit({ id, outcome }) === 'refused') return ok(table.decisions.get(id)?.outcome ?? null)
    const isConfirmed = await inTime<boolean>(transactions, (done) => transactions.decide(id, outcome, done))
    return isConfirmed === true ? ok(outcome) : unavailable('the decision was not confirmed: repeat it')
  },
})

export const decideTransaction = defineQueueAction({
  name: 'decideTransaction',
  summary: 'Commit or roll back a pending transaction',
  input: DECIDE_INPUT,
  changesMessages: true,
  destroys: true,
  permission: { tag: 'management', exchange: 'write' },
  queueOf: transactionQueue,
  async run(context, input, queue): Promise<Outcome<null>> {
    const standing = await runOnQueue(context, decideOnLeader, queue, input)
    if (!standing.ok) return standing
    if (standing.value === null) return unknownId(input.id)
    if (standing.value === input.outcome) return ok(null)
    return refusal('rejected', `transaction '${input.id}' is already decided: ${standing.value}`)
  },
  async dryRun(context, { id, outcome }, queue): Promise<Outcome<FoundEffects>> {
    const found = await runOnQueue(context, transactionOnLeader, queue, { id })
    if (!found.ok) return found
    if (found.value === null) return unknownId(id)
    const { value: standing } = found
    if (standing.state !== 'pending' && standing.state !== outcome) {
      return refusal('rejected', `transaction '${id}' is already decided: ${standing.state}`)
    }
    const count = standing.state === 'pending' && outcome === 'rollback' ? standing.messages : 0
    const reason = `transaction '${id}' is rolled back`
    return ok({ messages: [{ object: queueObject(queue), fate: 'lost', count, unacknowledged: 0, reason }] })
  },
  route: { at: 'POST /exchanges/:vhost/:name/transactions/:id', section: 'Transactions' },
  commands: [
    {
      name: 'commit_transaction',
      section: 'Queues',
      summary: 'Commits a pending transaction, which routes its messages',
      subject: TRANSACTIONAL_EXCHANGE,
      arguments: [{ name: 'id', text: 'Transaction id' }],
      fixed: { outcome: 'commit' },
      banner: "Committing transaction '<id>' of exchange '<exchange>' in vhost '{vhost}' ...",
    },
    {
      name: 'rollback_transaction',
      section: 'Queues',
      summary: 'Rolls back a pending transaction, which discards its messages',
      subject: TRANSACTIONAL_EXCHANGE,
      arguments: [{ name: 'id', text: 'Transaction id' }],
      fixed: { outcome: 'rollback' },
      banner: "Rolling back transaction '<id>' of exchange '<exchange>' in vhost '{vhost}' ...",
    },
  ],
})

function unknownId(id: string): Outcome<never> {
  return refusal('missing', `transaction '${id}' is neither pending nor remembered`)
}

function loaded(app: AppControl, uid: QueueUid): ExchangeTransactions | undefined {
  const transactions = app.servingBroker?.transactions.of(uid)
  return transactions?.isLoaded === true ? transactions : undefined
}

function rowOf({ id, sinceMs, more, checks }: Pending): TransactionRow {
  return { id, since: sinceMs, messages: 1 + (more?.length ?? 0), checks }
}

function readMessages(
  transactions: ExchangeTransactions,
  indexes: readonly LogIndex[],
): Promise<readonly MessageView[] | undefined> {
  const items: MessageView[] = []
  return inTime(transactions, (done) =>
    transactions.stored.readEach(
      indexes,
      (index) => index,
      (_index, message) => {
        if (message !== undefined) items.push(messageView(message, { bytesMax: PAYLOAD_BYTES_MAX, isBase64: false }))
        return true
      },
      () => done(items),
    ),
  )
}

/** Undefined if `start` has no result in time. */
function inTime<Value>(
  { stored }: ExchangeTransactions,
  start: (done: (value: Value) => void) => void,
): Promise<Value | undefined> {
  return new Promise((resolve) => {
    const timer = stored.dependencies.timers.after(WAIT_MS_MAX, () => resolve(undefined))
    start((value) => {
      timer.cancel()
      resolve(value)
    })
  })
}

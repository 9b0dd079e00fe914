import { describe, expect, test } from 'vitest'
import { GroupHistory } from './group-history.ts'
import type { History } from './history.ts'
import { MqttHistory } from './mqtt-history.ts'
import { StreamHistory } from './stream-history.ts'
import { type Outcome, type Transaction, TransactionHistory } from './transaction-history.ts'

/** The kinds of the anomalies; those that a merge allows are in parentheses. */
function kinds(history: History): string[] {
  return history.anomalies().map(({ kind, isAllowedByMerge }) => (isAllowedByMerge ? `(${kind})` : kind))
}

describe('a stream with named publishers', () => {
  /** The publisher has sent three messages, and two are confirmed. */
  function historyOf(stored: string, queriesSequence = true) {
    const history = new StreamHistory()
    const publisher = Object.assign(history.addPublisher('p', queriesSequence), { sent: 3, confirmed: 2 })
    history.stored = stored.split(' ')
    return { history, publisher }
  }

  test.each([
    ['p/1 p/2', []],
    ['p/1 p/2 p/3', []],
    ['p/2 p/3', ['lost']],
    ['p/1 p/2 p/1', ['duplicate']],
    ['p/2 p/1', ['misordered']],
    ['p/1 p/2 p/4 q/1', ['unexpected', 'unexpected']],
  ])('that stores %s has the anomalies %j', (stored, expected) => {
    expect(kinds(historyOf(stored).history)).toEqual(expected)
  })

  test('may be reordered by a merge only for a publisher that ignores the sequence', () => {
    expect(kinds(historyOf('p/2 p/1', false).history)).toEqual(['(misordered)'])
  })

  test('must keep a delivered message, at its offset', () => {
    const { history } = historyOf('p/1 p/2')
    history.delivered(0, 'p/1')
    history.delivered(0, 'p/2')
    history.delivered(2, 'p/3')
    expect(kinds(history)).toEqual(['(inconsistent read)', 'lost'])
  })

  test('must not skip an offset for a consumer', () => {
    const { history } = historyOf('p/1 p/2')
    for (const offset of [0, 1, 2]) history.chunkReceived(offset, 1)
    expect(kinds(history)).toEqual(['inconsistent read'])
  })

  test('must not report a sequence below a confirmed id', () => {
    const { history, publisher } = historyOf('p/1 p/2')
    history.sequenceQueried(publisher, 2)
    history.sequenceQueried(publisher, 1)
    expect(kinds(history)).toEqual(['(inconsistent read)'])
  })
})

describe('a group of two confirmed messages', () => {
  // `a1`: consumer a receives message 1. `a1r`: with the flag `redelivered`. `+1`: message 1 is processed.
  test.each([
    ['a1 a2 +1 +2', []],
    ['a1 +1 b2 +2', []],
    ['a1 a2 b1r b2r +1 +2', []],
    ['b1r a1 +1 b2 +2', []],
    ['a1 +1 a2', ['lost']],
    ['a2 a1 +2 +1', ['(misordered)']],
    ['a1 b2 +1 +2', ['(misordered)']],
    ['a1 b1 +1 b2 +2', ['(unflagged redelivery)']],
    ['a1 a2 +1 +2 a3', ['unexpected']],
  ])('with the events %s has the anomalies %j', (events, expected) => {
    const history = new GroupHistory()
    for (const message of [history.publish('key'), history.publish('key')]) message.isConfirmed = true
    for (const [actor = '', number, flag] of events.split(' ')) {
      if (actor === '+') history.processed(`key/${number}`)
      else history.delivered(`key/${number}`, actor, flag === 'r')
    }
    expect(kinds(history)).toEqual(expected)
  })
})

describe('the MQTT sessions a and b', () => {
  test.each([
    [1, true, 'aab', []],
    [2, true, 'ab', []],
    [2, false, '', []],
    [1, true, 'aa', ['lost']],
    [2, true, 'b', ['lost']],
    [2, false, 'abb', ['(duplicate)']],
  ] as const)(
    'at QoS %i, acknowledged: %s, received by "%s", have the anomalies %j',
    (qos, isConfirmed, by, expected) => {
      const history = new MqttHistory(['a', 'b'])
      const message = Object.assign(history.publish('p', qos), { isConfirmed })
      for (const subscriber of by) history.received(message.id, subscriber)
      expect(kinds(history)).toEqual(expected)
    },
  )

  test('must be present at a reconnect, and receive only published messages', () => {
    const history = new MqttHistory(['a', 'b'])
    history.reconnected('a', true)
    history.reconnected('b', false)
    history.received('other', 'a')
    expect(kinds(history)).toEqual(['session lost', 'unexpected'])
  })
})

describe('a confirmed order with results in the queues a and b', () => {
  // Each transaction has its outcome, and the queue of each delivered result. A capital letter is a redelivery.
  test.each<[Partial<Record<Outcome, string>>, string[]]>([
    [{ 'rolled back': '', unknown: '', committed: 'abA' }, []],
    [{ unknown: 'ab', 'rolled back': '' }, []],
    [{ 'rolled back': '' }, ['lost']],
    [{ unknown: '' }, ['(lost)']],
    [{ committed: 'a' }, ['lost']],
    [{ unknown: 'a' }, ['(partial commit)']],
    [{ 'rolled back': 'b' }, ['visible rollback']],
    [{ unknown: 'ab', committed: 'ab' }, ['(duplicate)']],
    [{ committed: 'aab' }, ['(duplicate)']],
  ])('and the transactions %j has the anomalies %j', (transactions, expected) => {
    const history = new TransactionHistory(['a', 'b'])
    const order = Object.assign(history.publish(), { isConfirmed: true })
    for (const [outcome, results] of Object.entries(transactions)) {
      const { id } = Object.assign(history.begin(order.id, 'worker'), { outcome })
      for (const queue of results) history.resultDelivered(id, queue.toLowerCase(), queue !== queue.toLowerCase())
    }
    expect(kinds(history)).toEqual(expected)
  })

  test.each<[Outcome, string, string[]]>([
    ['unknown', '', []],
    ['unknown', 'ab', ['partial commit']],
    ['committed', 'ab', ['partial commit']],
  ])(
    'and a commit to a full queue that is %s with the results "%s" has the anomalies %j',
    (outcome, results, expected) => {
      const history = new TransactionHistory(['a', 'b'])
      const { id } = Object.assign(history.begin(history.publish().id, 'worker', true), { outcome })
      for (const queue of results) history.resultDelivered(id, queue, false)
      expect(kinds(history)).toEqual(expected)
    },
  )

  test.each<[string, number[], number, Outcome, string[]]>([
    ['has all its results', [0, 1], 2, 'committed', []],
    ['handles two deliveries of one order', [0, 0], 2, 'committed', ['(duplicate)']],
    ['has the results of only one order', [0, 1], 1, 'unknown', ['(partial commit)']],
  ])('in a batch that %s', (_, handled, withResults, outcome, expected) => {
    const history = new TransactionHistory(['a'])
    const orders = [history.publish().id, history.publish().id]
    const batch: Transaction[] = []
    for (const index of handled) history.begin(orders[index] ?? '', 'worker', false, batch).outcome = outcome
    for (const { id } of batch.slice(0, withResults)) history.resultDelivered(id, 'a', false)
    expect(kinds(history)).toEqual(expected)
  })
})

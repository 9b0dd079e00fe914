import { expect, test } from 'vitest'
import { fieldList, Q, singleNode } from '../../test-support/single-node.ts'
import { described, symbols } from '../../test-support/test-client.ts'
import { Disposition } from '../frames/delivery-frames.ts'
import { Code } from '../frames/performatives.ts'
import { UnsettledDeliveries } from './unsettled-deliveries.ts'

/** All deliveries belong to a consumer with handle 0, and have their ids as their tags. */
function start(isJms = true) {
  const settled = []
  const channel = { settle: (tag, _isMultiple, outcome) => settled.push(`${tag} ${outcome}`) }
  const unsettled = new UnsettledDeliveries(
    0,
    {},
    channel,
    () => isJms,
    () => isJms,
  )
  let nextId = 0
  const deliver = (count) => {
    for (const end = nextId + count; nextId < end; nextId += 1) unsettled.add(nextId, nextId, 0)
  }
  const dispose = (id, outcome, state = {}) => {
    const disposition = Object.assign(new Disposition(), { first: id, last: id, isSettled: true })
    Object.assign(disposition.state, outcome && { outcome: Code[outcome] }, state)
    unsettled.dispose(disposition, nextId)
  }
  return { unsettled, settled, deliver, dispose }
}

test('PREFETCH-2: deliveries up to the highest one with an outcome count as seen', () => {
  const { unsettled, settled, deliver, dispose } = start()
  deliver(4)
  dispose(2, 'accepted')
  dispose(0, 'accepted')

  unsettled.requeue(0, 'reached')

  expect(settled).toEqual(['2 ack', '0 ack', '1 requeue', '3 unprocessed'])
  expect(unsettled.count).toBe(0)
})

test('PREFETCH-2: a link that reuses a handle has its own first delivery', () => {
  const { unsettled, settled, deliver } = start()
  deliver(1)
  unsettled.requeue(0, 'none')

  deliver(2)
  unsettled.requeue(0, 'reached')

  expect(settled).toEqual(['0 unprocessed', '1 requeue', '2 unprocessed'])
})

test('PREFETCH-3: only a release after an earlier release on the same link is a failure', () => {
  const { unsettled, settled, deliver, dispose } = start()
  for (const [id, outcome] of ['accepted', 'released', 'accepted', 'released'].entries()) {
    deliver(1)
    dispose(id, outcome)
  }

  unsettled.requeue(0, 'none')
  deliver(1)
  dispose(4, 'released')

  expect(settled).toEqual(['0 ack', '1 unprocessed', '2 ack', '3 explicitRequeue', '4 unprocessed'])
})

test.each([
  ['a JMS consumer, which releases its prefetch when it closes', true, '0 unprocessed'],
  ['another consumer', false, '0 explicitUnprocessed'],
])('RETURNS-3: the explicit requeues of %s', (_, isJms, released) => {
  const { unsettled, settled, deliver, dispose } = start(isJms)
  deliver(4)
  dispose(0, 'released')
  dispose(1, 'modified', { hasFailed: true })

  unsettled.requeue(0, 'all')

  expect(settled).toEqual([released, '1 explicitRequeue', '2 requeue', '3 requeue'])
})

test("a transaction's outcomes apply in the order of delivery, and a state without an outcome is not among them", () => {
  const { unsettled, settled, deliver, dispose } = start()
  deliver(3)
  for (const id of [1, 0]) dispose(id, 'accepted', { transactionId: 1 })
  dispose(2, undefined, { transactionId: 1 })

  unsettled.prepare(1)
  unsettled.committed(1)

  expect(settled).toEqual(['2 unprocessed', '0 ack', '1 ack'])
  expect(unsettled.retiredCount).toBe(0)
})

const FAILS = { 8: described('modified', [true]) }
const JMS = { 10: symbols('queue') }

test.each([
  ['a detach', {}, ['detach', [0, true, null]], [0, 0]],
  ['an end', {}, ['end', []], [1, 0]],
  ['an end with only the capability of JMS', JMS, ['end', []], [1, 0]],
  ['an end with only the default outcome of JMS', FAILS, ['end', []], [1, 0]],
  ['an end by JMS', { ...JMS, ...FAILS }, ['end', []], [0, 0]],
])(
  'PREFETCH-1: %s counts only the deliveries that the program may have failed on',
  async (_, source, frame, counts) => {
    const { client, admin, fill } = await singleNode({ queueArguments: { 'x-queue-type': 'quorum' } })
    await fill('1', '2')
    client.flow(client.receiver(fieldList({ 0: Q, ...source })), 5)
    await client.read()

    client.frame(...frame)
    await client.read()
    admin.flow(admin.receiver(Q), 5)
    await admin.read()

    expect(admin.messages.map(({ header }) => header[4] ?? 0)).toEqual(counts)
  },
)

test('a disposition settles a range of delivery ids that wraps around', () => {
  const settled = []
  const unsettled = new UnsettledDeliveries(
    0,
    {},
    { settle: (tag) => settled.push(tag) },
    () => false,
    () => false,
  )
  const wrapsAt = 3 * 2 ** 32
  for (const tag of [1, 2, 3, 4, 5]) unsettled.add(wrapsAt - 3 + tag, tag, 0)
  const disposition = Object.assign(new Disposition(), { first: 2 ** 32 - 1, last: 1, isSettled: true })
  disposition.state.outcome = Code.accepted

  unsettled.dispose(disposition, wrapsAt + 3)

  expect(settled).toEqual([2, 3, 4])
})

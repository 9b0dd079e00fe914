import { describe, expect, test, vi } from 'vitest'
import { limitNodes, USER, VHOST } from '../../test-support/limit-nodes.ts'
import { StorageQuotas } from './storage-quotas.ts'
import { StoredTotals } from './stored-totals.ts'

const QUEUE = { name: 'q', vhost: '/', declaredBy: 'anna', settings: {} }
const STREAM = { ...QUEUE, settings: { stream: {} } }
const LOCAL = { kind: 'local', record: QUEUE }
const REMOTE = { kind: 'remote', record: QUEUE }

/** Two nodes and a limit of 1,600 bytes. */
function open(owner) {
  const cluster = limitNodes('a', 'b')
  cluster.setLimits(owner, { 'max-length-bytes': 1_600 })
  const [a, b] = cluster.nodes.map((node) => {
    const streams = new Map()
    const recordOf = () => ({ ...QUEUE, leader: node.nodeId })
    const stored = new StoredTotals({ nodeId: node.nodeId, recordOf, streamSizes: () => [...streams] })
    const log = { warn: vi.fn() }
    const quotas = new StorageQuotas({ ...node, stored, log })
    quotas.start()
    return { quotas, stored, streams, log }
  })
  cluster.time.advance(5)
  return { ...cluster, ...a, b }
}

function expectFree(quotas, bytes) {
  expect(quotas.firstRefusing([[QUEUE, bytes]]), `${bytes} bytes fit`).toBeUndefined()
  expect(quotas.firstRefusing([[QUEUE, bytes + 1]]), 'one more byte does not fit').toBeDefined()
}

describe.each([
  ['vhost', VHOST, "the limit max-length-bytes (1600) of vhost '/' is reached"],
  ['user', USER, "the limit max-length-bytes (1600) of user 'anna' is reached in vhost '/'"],
])('the storage limit of a %s', (_, owner, reason) => {
  test('counts an admitted message once, before and after its write (QUOTA-1)', () => {
    const { quotas, stored } = open(owner)
    stored.add(1, 50, 1)

    quotas.takes(QUEUE, 600)
    stored.add(1, -50, -1)
    expectFree(quotas, 1_000)

    stored.add(1, 600, 1)
    expectFree(quotas, 1_000)
  })

  test('forgets admitted messages that were not written in their turn', () => {
    const { quotas, time } = open(owner)

    for (let turn = 0; turn < 3; turn += 1) {
      expect(quotas.takes(QUEUE, 1_600)).toBe(true)
      time.advance(0)
    }
  })

  test('counts a message for a stream once, before and after the stream is measured', () => {
    const { quotas, time, streams } = open(owner)

    quotas.takes(STREAM, 600)
    time.advance(0)
    expectFree(quotas, 1_000)

    streams.set(1, 650)
    time.advance(20)
    expectFree(quotas, 950)
  })

  test('ignores bytes in transit only for a message in transit (QUOTA-2)', () => {
    const { quotas, stored, b, time } = open(owner)
    for (const totals of [stored, b.stored]) {
      totals.add(1, 500, 1)
      totals.setDeadLetters(1, { count: 1, bodyBytes: 400 }, { count: 0, bodyBytes: 0 })
    }
    time.advance(1_000)

    expectFree(quotas, 600)
    expect(quotas.takes(QUEUE, 2_000, true)).toBe(true)
  })

  test('follows the other nodes every second (QUOTA-3)', () => {
    const { quotas, b, time } = open(owner)
    time.advance(2_000)

    b.stored.add(1, 600, 1)
    time.advance(1_000)

    expectFree(quotas, 1_000)
  })

  test.each([
    ['a refusal', (quotas) => quotas.takes(QUEUE, 1_601)],
    ['a predicted refusal', (quotas) => quotas.predictRefusal([REMOTE], 1_601)],
  ])('follows the other nodes sooner after %s (QUOTA-3)', (_, refuse) => {
    const { quotas, b, time } = open(owner)

    for (let round = 0; round < 2; round += 1) {
      b.stored.add(1, 300, 1)
      refuse(quotas)
      time.advance(200)
    }

    expectFree(quotas, 1_000)
  })

  test.each([
    [[99], 1_600],
    [[50, 50], 1_500],
    [[100, 1], 1_500],
  ])('reports growth in sixteenths: after %j bytes another node sees %i free (QUOTA-3)', (sizes, free) => {
    const { quotas, b, time } = open(owner)

    for (const bytes of sizes) {
      b.quotas.takes(QUEUE, 1_601) // A refusal must not delay the report.
      b.quotas.takes(QUEUE, bytes)
      b.stored.add(1, bytes, 1)
      time.advance(20)
    }

    expectFree(quotas, free)
  })

  test('applies to the sum of the writes of a commit', () => {
    const { quotas } = open(owner)

    expect(
      quotas.firstRefusing([
        [QUEUE, 800],
        [STREAM, 801],
      ]),
    ).toEqual({ target: STREAM, reason })
  })

  test('is predicted from all local targets of one message', () => {
    const { quotas } = open(owner)

    expect(quotas.predictRefusal([LOCAL, LOCAL], 801)).toBe(reason)
    expect(quotas.predictRefusal([LOCAL, LOCAL], 800)).toBeUndefined()
  })

  test('is predicted from the bytes sent to other nodes until those nodes have answered', () => {
    const { quotas, time } = open(owner)

    quotas.predictRefusal([REMOTE, REMOTE], 100)
    expect(quotas.predictRefusal([REMOTE], 1_401)).toBe(reason)

    time.advance(20)
    expect(quotas.predictRefusal([REMOTE], 1_600)).toBeUndefined()
  })

  test('logs a refusal once a minute', () => {
    const { quotas, time, log } = open(owner)

    quotas.takes(QUEUE, 1_601)
    quotas.takes(QUEUE, 1_601)
    expect(log.warn.mock.calls).toEqual([[expect.any(String), { vhost: '/', queue: 'q', reason }]])

    time.advance(60_000)
    quotas.takes(QUEUE, 1_601)
    expect(log.warn).toHaveBeenCalledTimes(2)
  })

  test('keeps the known usage when it is changed', () => {
    const { quotas, setLimits } = open(owner)
    quotas.takes(STREAM, 600)

    setLimits(owner, { 'max-length-bytes': 700 })

    expectFree(quotas, 100)
  })

  test('includes the other nodes as soon as it is set', () => {
    const { quotas, b, time, setLimits } = open(owner)
    setLimits(owner, { 'max-connections': 1 })
    b.stored.add(1, 600, 1)
    expect(quotas.isOn).toBe(false)

    setLimits(owner, { 'max-length-bytes': 700 })
    time.advance(5)

    expectFree(quotas, 100)
  })

  test.each(['parameterCleared', `${owner.kind}Deleted`])('leaves nothing behind after %s', (event) => {
    const { quotas, stored, time, removeLimits } = open(owner)

    removeLimits(owner, event)
    time.advance(2_000)

    expect(quotas.isOn).toBe(false)
    expect(stored.of(owner)).toBeUndefined()
    expect(time.pendingTimers).toBe(0)
  })
})

test('the limit of a user is exhausted when no byte is free', () => {
  const { quotas, stored } = open(USER)

  stored.add(1, 1_599, 1)
  expect(quotas.exhaustedLimitOf('anna')).toBeUndefined()

  stored.add(1, 1, 1)
  expect(quotas.exhaustedLimitOf('anna')).toBe(1_600)
  expect(quotas.exhaustedLimitOf('bob')).toBeUndefined()
})

test('stopped nodes neither poll nor ask about a new limit', () => {
  const { quotas, b, time, setLimits } = open(USER)

  quotas.stop()
  b.quotas.stop()
  setLimits(VHOST, { 'max-length-bytes': 1 })

  expect(time.pendingTimers).toBe(0)
})

test.each(['a', 'b'])('a poll measures the streams on node %s', (node) => {
  const { quotas, streams, b, time } = open(VHOST)
  b.quotas.stop() // Only node a polls.

  const sizes = node === 'a' ? streams : b.streams
  sizes.set(1, 600)
  time.advance(1_000)

  expectFree(quotas, 1_000)
})

test('the limit still applies after the queues of its owner have been empty', () => {
  const { quotas, stored } = open(VHOST)
  stored.add(1, 10, 1)
  stored.add(1, -10, -1)
  stored.tick()

  stored.add(1, 600, 1)

  expectFree(quotas, 1_000)
})

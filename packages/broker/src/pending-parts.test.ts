import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { ConfirmParts } from './confirm-parts.ts'
import { PendingParts, SafeIndex } from './pending-parts.ts'
import { RemotePublishes } from './queues/remote/peers/client/remote-publishes.ts'

function recorder(): { tracker: ConfirmParts; log: string[] } {
  const log: string[] = []
  const tracker = {
    expect() {},
    partDone: (seqNo: number) => log.push(`${seqNo}`),
    partFailed: (seqNo: number) => log.push(`-${seqNo}`),
  }
  return { tracker, log }
}

test('parts that wait for the log settle in its order, as far as it is durable', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(5)), (steps) => {
      const parts = new PendingParts()
      const { tracker, log } = recorder()
      let sequence = 0
      let durable = 0
      for (const advance of steps) {
        for (let i = 0; i < 9; i += 1) {
          sequence += 1
          parts.add(sequence, tracker, sequence * 10)
        }
        durable = Math.min(sequence, durable + advance * 4)
        parts.settle(durable)
        expect(log).toEqual(Array.from({ length: durable }, (_, i) => `${(i + 1) * 10}`))
        expect(parts.size).toBe(sequence - durable)
      }
    }),
  )
})

test('publishes settle once, in any order, and those left fail with their peer', async () => {
  const step = fc.oneof(
    fc.record({ kind: fc.constant('add' as const), count: fc.integer({ min: 1, max: 30 }) }),
    fc.record({
      kind: fc.constant('settle' as const),
      first: fc.integer({ min: 0, max: 80 }),
      count: fc.nat(20),
      isFailed: fc.boolean(),
    }),
    fc.record({ kind: fc.constant('break' as const) }),
  )
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const publishes = new RemotePublishes()
      const { tracker, log } = recorder()
      const model: string[] = []
      let open = new Map<number, number>()
      let seqNo = 0
      for (const each of steps) {
        if (each.kind === 'add') {
          for (let i = 0; i < each.count; i += 1) {
            seqNo += 1
            open.set(publishes.add(tracker, seqNo), seqNo)
          }
        } else if (each.kind === 'settle') {
          publishes.settle(each.first, each.count, each.isFailed ? { cause: 'leaderUnreachable' } : undefined)
          for (const [sequence, number] of [...open].sort(([a], [b]) => a - b)) {
            if (sequence < each.first || sequence >= each.first + each.count) continue
            open.delete(sequence)
            model.push(each.isFailed ? `-${number}` : `${number}`)
          }
        } else {
          publishes.failAll({ cause: 'leaderUnreachable' })
          for (const number of open.values()) model.push(`-${number}`)
          open = new Map()
          expect(publishes.span).toBe(0)
        }
        expect(log).toEqual(model)
        expect(publishes.span).toBeGreaterThanOrEqual(open.size)
        if (open.size === 0) expect(publishes.span).toBe(0)
      }
    }),
  )
})

test('a cumulative part replaces the last part only if that has the same sequence and tracker', () => {
  const parts = new PendingParts()
  const [one, other] = [recorder(), recorder()]
  for (let round = 0; round < 3; round += 1) {
    const added = [
      [1, one],
      [1, one],
      [2, one],
      [2, other],
      [2, one],
      [2, one],
      [3, other],
    ] as const
    for (const [seqNo, [sequence, { tracker }]] of added.entries()) parts.addCumulative(sequence, tracker, seqNo)
    parts.settle(3)
    expect([one.log.splice(0), other.log.splice(0)]).toEqual([
      ['1', '2', '5'],
      ['3', '6'],
    ])
  }
})

test('each remaining part fails at its own tracker, also after the ring has wrapped and grown', () => {
  const parts = new PendingParts()
  const recorders = Array.from({ length: 9 }, recorder)
  for (const [seqNo, { tracker }] of recorders.entries()) {
    parts.add(seqNo, tracker, seqNo)
    if (seqNo === 2) parts.settle(1)
    if (seqNo === 7) parts.failAll({ cause: 'leaderUnreachable' })
  }
  parts.settle(8)
  expect(recorders.map(({ log }) => log.join())).toEqual(['0', '1', '-2', '-3', '-4', '-5', '-6', '-7', '8'])
})

/** Index 5 is safe, and trackers wait for 6 and 7. */
function safeUpToFive() {
  const [safe, { tracker, log }] = [new SafeIndex(), recorder()]
  safe.await(4, tracker, 4)
  safe.advance(5)
  for (const index of [5, 6, 7]) safe.await(index, tracker, index)
  return { safe, log }
}

test.each([
  [true, ['6', '7']],
  [false, ['-6', '-7']],
])('a tracker is answered when its index is safe, or when the index closes as done: %s', (isDone, answers) => {
  const { safe, log } = safeUpToFive()
  expect([safe.value, log.splice(0)]).toEqual([5, ['4', '5']])
  safe.close(isDone ? undefined : { cause: 'leaderUnreachable' })
  expect(log).toEqual(answers)
})

test('the waiting trackers can be taken over without being answered', () => {
  const { safe, log } = safeUpToFive()
  const taken: number[][] = []
  safe.takeWaiting((index, _tracker, seqNo) => taken.push([index, seqNo]))
  safe.close({ cause: 'leaderUnreachable' })
  expect([taken.flat(), log]).toEqual([
    [6, 6, 7, 7],
    ['4', '5'],
  ])
})

test.each([1, 2, 6])('a part that is added while %i others are confirmed follows them', (count) => {
  const parts = new PendingParts()
  const { tracker, log } = recorder()
  const publishing = { ...tracker, partDone: () => parts.add(9, tracker, 99) }
  parts.add(1, publishing, 1)
  for (let seqNo = 2; seqNo <= count; seqNo += 1) parts.add(seqNo, tracker, seqNo)

  parts.settle(8)
  expect(parts.size, 'the new part is not synced yet').toBe(1)
  parts.settle(9)
  expect(log).toEqual([...Array.from({ length: count - 1 }, (_, i) => `${i + 2}`), '99'])
})

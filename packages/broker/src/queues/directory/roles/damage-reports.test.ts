/** How `DamageHandler` answers single reports of the log, with a fake queue. */

import { ManualTime } from '@warren/fakes'
import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { A, B, LineLog } from '../../../../test-support/queue-fakes.ts'
import { DamageHandler, type DamageHandlerOptions } from './damage-handler.ts'

const [UID, UNKNOWN_UID] = [7, 8]

/** The queue has the messages 1 to 9, each at the position that equals its index. */
function open({ holders = [] as string[], state = 'ready' } = {}) {
  const lost: number[] = []
  const proposals: { command: unknown; done: (outcome: unknown) => void }[] = []
  const stored = {
    peek: () => ({ state }),
    indexesAt: (positions: Set<number>) => [...positions].filter((at) => at < 10),
  }
  const queue = {
    uid: UID,
    epoch: 1,
    record: { vhost: '/', name: 'q' },
    positionOf: (index: number) => index,
    note() {},
    mirrors: { holdersOf: () => holders },
    machine: { stored, lose: (index: number) => state === 'ready' && lost.push(index) > 0 },
    pump: { scheduleFlush() {} },
  }
  const damage = { onFound: (_messages: readonly unknown[], _occasion: string) => {} }
  const log = new LineLog()
  const localQueue = (uid: number) => (uid === UID ? queue : undefined)
  new DamageHandler({
    nodeId: A,
    messageLog: { damage },
    log,
    metadata: {
      current: { member: () => undefined, queueByUid: localQueue },
      propose: (command: unknown, done: (outcome: unknown) => void) => proposals.push({ command, done }),
    },
    clock: new ManualTime(),
    table: { leader: (uid: number) => localQueue(uid) && { awake: () => queue }, openQueues: new Map([[UID, queue]]) },
    replicas: { awake() {} },
    standby: { replicas: { damaged() {} } },
  } as unknown as DamageHandlerOptions)
  return { lost, log, proposals, report: damage.onFound }
}

function damaged(position: number, uids = [UID], index = position) {
  return { position, file: 'f', offset: position, targets: uids.map((uid) => ({ uid, index })) }
}

test('each lost message is dropped once, and consecutive ones are logged together (REPAIR-2)', () => {
  const { lost, log, report } = open()
  report([damaged(5), damaged(2), damaged(1)], 'wanted')
  expect(lost).toEqual([5, 2, 1])
  expect(log.lines.map(([, , fields]) => fields)).toEqual([
    { vhost: '/', queue: 'q', first: 1, count: 2, file: 'f', offset: 1 },
    { vhost: '/', queue: 'q', first: 5, count: 1, file: 'f', offset: 5 },
  ])
})

test.each([
  ['found', [], [['error', 'a message of an unknown queue is damaged on disk and lost', { file: 'f', offset: 3 }]]],
  ['still', [], []],
  ['wanted', [3, 4], [expect.anything()]],
])('records that name no stored message, reported as %s, lose the messages %j', (occasion, expected, lines) => {
  const { lost, log, report } = open()
  const olderCopy = damaged(20, [UID], 1)
  report([damaged(3, [UNKNOWN_UID]), damaged(4, []), olderCopy], occasion)
  expect([lost, log.lines]).toEqual([expected, lines])
})

test('an unacknowledged message does not move the leader (REPAIR-3)', () => {
  const { lost, proposals, report } = open({ holders: [B], state: 'unacked' })
  report([damaged(1)], 'wanted')
  expect([lost, proposals]).toEqual([[], []])
})

test.each([
  [ok(undefined), 1],
  [fail({ kind: 'unavailable' }), 2],
])('a transfer of the leader is proposed again only if it has failed: %j (REPAIR-1)', (outcome, count) => {
  const { lost, proposals, report } = open({ holders: [B] })
  report([damaged(1), damaged(2)], 'wanted')
  proposals[0]?.done(outcome)
  report([damaged(1)], 'still')
  const transfer = { kind: 'transferLeader', uid: UID, to: B, isRescue: true }
  expect([lost, proposals.map(({ command }) => command)]).toEqual([[], Array(count).fill(transfer)])
})

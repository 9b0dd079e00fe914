import type { LogIndex, NodeId, QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import type { Runs } from './copies/runs.ts'
import type { SalvagePort } from './salvage-port.ts'
import {
  answerPromoted,
  answerStored,
  askPromotedIndexes,
  askStored,
  SALVAGE_REQUEST,
  type SalvagePeers,
} from './salvage-question.ts'

const UID = 9 as QueueUid
const NODE = 'one' as NodeId

function json(value: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(value))
}

/** A queue that holds what `holds` says. */
function queueWith(holds: (index: LogIndex) => boolean | undefined, isSafe = true): SalvagePort {
  return {
    isBlocked: () => false,
    publish: () => undefined,
    whenSafe: (_uid, done) => done(isSafe),
    holds: (_uid, index) => holds(index),
  }
}

/** Asks `port`, and counts. */
function parseQuestion(payload: Uint8Array) {
  return SALVAGE_REQUEST.question.decode(payload).value
}

function parseAnswer(payload: Uint8Array | undefined) {
  return payload && SALVAGE_REQUEST.answer.decode(payload).value
}

function peersOf(port: SalvagePort): SalvagePeers & { asked: number } {
  const peers = {
    asked: 0,
    async ask(_node: NodeId, asked: object) {
      peers.asked += 1
      const question = parseQuestion(json(asked))
      if (question?.kind !== 'held') return undefined
      return new Promise((resolve) => answerStored(question, port, (answer) => resolve(parseAnswer(json(answer)))))
    },
  }
  return peers
}

/** Answers everything with this. */
function answering(payload: Uint8Array | undefined): SalvagePeers {
  return { ask: async () => parseAnswer(payload) }
}

function ask(peers: SalvagePeers, runs: Runs): Promise<Runs | undefined> {
  return askStored(peers, NODE, { lineage: 3, uid: UID, runs })
}

test('those that the queue holds are named', async () => {
  const peers = peersOf(queueWith((index) => index % 5 !== 0))
  expect(
    await ask(peers, [
      [1, 8],
      [20, 1],
      [22, 2],
    ]),
  ).toEqual([
    [1, 4],
    [6, 3],
    [22, 2],
  ])
})

test('more than one question holds is asked in pieces, and put together again', async () => {
  const peers = peersOf(queueWith(() => true))
  expect(await ask(peers, [[1, 100_000]])).toEqual([[1, 100_000]])
  expect(peers.asked).toBe(7)
  const many = Array.from({ length: 2_500 }, (_, i) => [i * 2, 1] as const)
  expect(await ask(peers, many)).toEqual(many)
  expect(peers.asked).toBe(10)
})

test('where the queue does not lead, or its mirrors do not follow, there is no answer', async () => {
  expect(await ask(peersOf(queueWith(() => undefined)), [[1, 1]])).toBeUndefined()
  expect(await ask(peersOf(queueWith(() => true, false)), [[1, 1]])).toBeUndefined()
})

test('an answer that names what was not asked, or is none, is no answer', async () => {
  for (const held of [
    [[1, 3]],
    [[5, 1]],
    [
      [2, 1],
      [1, 1],
    ],
    'all',
    null,
  ]) {
    expect(await ask(answering(json({ held })), [[1, 2]])).toBeUndefined()
  }
  for (const payload of [undefined, Buffer.from('{'), json(null), json({})]) {
    expect(await ask(answering(payload), [[1, 2]])).toBeUndefined()
  }
})

test('a question is refused that is none, or asks for too much', () => {
  const held = { kind: 'held', lineage: 3, uid: 9, runs: [[1, 16_384]] }
  expect(parseQuestion(json(held))).toEqual(held)
  for (const wrong of [
    null,
    {},
    { kind: 'else', lineage: 3, uid: 9 },
    { ...held, lineage: undefined },
    { ...held, uid: -1 },
    { ...held, runs: [[1, 16_385]] },
    { ...held, runs: [[1, 1e15]] },
    { ...held, runs: [[1, -1]] },
    { ...held, runs: Array.from({ length: 1_001 }, (_, i) => [i * 2, 1]) },
  ]) {
    expect(parseQuestion(json(wrong))).toBeUndefined()
  }
  expect(parseQuestion(Buffer.from([0xff, 0x00]))).toBeUndefined()
})

const PROMOTED = { kind: 'promoted', lineage: 5, promotions: 0, uids: [1, 2, 3] }

test.each([
  ['no number of promotions', { promotions: undefined }],
  ['no list of queues', { uids: null }],
  ['an invalid uid', { uids: ['1'] }],
  ['too many queues', { uids: new Array(101).fill(1) }],
  ['an unknown kind', { kind: 'other', uid: 1, runs: [] }],
])('a question about promoted indexes with %s is refused', (_, fields) => {
  expect(parseQuestion(json({ ...PROMOTED, ...fields }))).toBeUndefined()
})

test('the promoted indexes of many queues are requested in questions that the leader accepts', async () => {
  const uids = Array.from({ length: 250 }, (_, at) => at + 1)
  const peers = { ask: async (_node, question) => ({ promoted: parseQuestion(json(question))?.uids }) }

  const queues = await askPromotedIndexes(peers, NODE, { ...PROMOTED, uids })

  expect(Array.from(queues.values(), ({ index }) => index)).toEqual(uids)
})

test('a queue without a promoted index is reported, but one that the node does not lead is not', async () => {
  const peers = answering(json({ promoted: [7, 0, null], damaged: [[[4, 1]]] }))

  const queues = await askPromotedIndexes(peers, NODE, PROMOTED)

  expect(Object.fromEntries(queues)).toEqual({
    1: { index: 7, damaged: [[4, 1]] },
    2: { index: undefined, damaged: [] },
  })
})

test('a leader reports no promoted index after a later switchover (PLAN-6)', () => {
  const port = { promotedIndex: () => 7, damagedRuns: () => [] }

  expect(answerPromoted(PROMOTED, port, { promotions: 1, lastChange: { isPromoted: false } }).promoted).toEqual([
    0, 0, 0,
  ])
})

test('a comparison of no messages needs no answer', async () => {
  expect(await ask(answering(undefined), [])).toEqual([])
})

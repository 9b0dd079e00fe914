import { ManualTime } from '@warren/fakes'
import { type NodeId, present } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { ProducerTable } from '@warren/queue'
import type { MessageLog, RecoveredQueue } from '@warren/storage'
import { expect, test } from 'vitest'
import { A, B, C, metadataWithQueue, recordWith } from '../../../../test-support/queue-fakes.ts'
import { Turn } from '../../../turn.ts'
import type { Note } from '../../records/notes/note-kinds.ts'
import { noteOf } from '../../records/notes/queue-notes.ts'
import { RoleTable } from './role-table.ts'
import { UnclaimedMessages } from './unclaimed-messages.ts'

const { metadata, record } = metadataWithQueue()
const { uid } = record
const WATERMARK: Note = ['delivered', '1 0:1']
const TTL: Note = ['ttl', '1 50']

/** The log has recovered the messages `indexes` of the queue. `logged` has the later calls of the log. */
function open(notes: readonly Note[], { indexes = [4, 5], wasLagging = false, isConnected = true } = {}) {
  const logged: string[] = []
  const messageLog = {
    appendedSequence: 7,
    lag: { wasSet: wasLagging, mark: (sequence: number) => logged.push(`lag until ${sequence}`) },
    appendNote: (_uid, _epoch, _index, key, text) => logged.push(`${text === '' ? 'delete' : 'set'} ${key}`),
    appendSettle: (...values: unknown[]) => logged.push(`settle ${values[4]} from ${values[3]}`),
    releaseQueue: () => logged.push('release queue'),
    releaseFrom: (_uid: number, position: number) => logged.push(`release ${position}`),
    pauseCompaction: () => () => {},
  }
  const column = Float64Array.from(indexes)
  const recovered = { indexes: column, positions: column, bodies: column, notes: new Map(notes) }
  const queues = new Map([[uid, recovered as unknown as RecoveredQueue]])
  const turn = new Turn(new ManualTime())
  turn.logDirty = () => logged.push('flush')
  const dependencies = {
    table: new RoleTable(),
    messageLog: messageLog as unknown as MessageLog,
    turn,
    metadata: { current: metadata },
  }
  const unclaimed = new UnclaimedMessages(queues, { ...dependencies, isConnected: () => isConnected })
  return { unclaimed, logged, queues }
}

test.each([
  [true, [WATERMARK, TTL], [TTL], ['delete delivered', 'lag until 7']],
  [true, [TTL], [TTL], ['lag until 7']],
  [false, [WATERMARK], [WATERMARK], []],
])(
  'a start with the lag marker (%s) deletes the watermark among %j (DELIVERY-5)',
  (wasLagging, notes, kept, expected) => {
    const { unclaimed, logged } = open(notes, { wasLagging })
    expect([[...present(unclaimed.claim(uid)).notes], logged]).toEqual([kept, expected])
  },
)

test('a queue is claimed once, without the producers of removed nodes and of earlier incarnations', () => {
  const producers = new ProducerTable(1)
  const noteFor = (node: string, incarnation: number) => noteOf(producers.admit(node, incarnation))
  const [current, earlier, removed] = [noteFor(B, 1), noteFor(C, 0), noteFor('removed', 1)]
  const { unclaimed, logged } = open([current, earlier, removed, TTL])
  expect([...present(unclaimed.claim(uid)).notes]).toEqual([current, TTL])
  expect(logged).toEqual([`delete ${earlier[0]}`, `delete ${removed[0]}`])
  unclaimed.release(uid)
  expect([unclaimed.claim(uid), unclaimed.uids(), logged.length]).toEqual([undefined, [], 2])
})

test.each([
  [
    [4, 5],
    ['set partial', 'delete ttl', 'settle 2 from 4', 'release queue', 'release 4', 'release 5', 'flush'],
  ],
  [[], ['delete ttl', 'release queue', 'flush']],
])('the stray messages %j are settled in the log with their notes, once', (indexes, expected) => {
  const { unclaimed, logged } = open([TTL], { indexes })
  unclaimed.releaseStrays(metadata, B)
  unclaimed.releaseIfStray(record, B)
  expect([logged, unclaimed.uids()]).toEqual([expected, []])
})

test.each([
  ['leads the queue', A, {}, true],
  ['mirrors it', B, { mirrors: [B] }, true],
  ['may have its last copy', B, { parted: [B] }, true],
  ['is not connected to its leader', B, {}, false],
])('the messages stay on a node that %s', (_name, node: NodeId, changes, isConnected) => {
  const { unclaimed, logged } = open([TTL], { isConnected })
  unclaimed.releaseIfStray(recordWith(changes, record), node)
  expect([logged, unclaimed.uids()]).toEqual([[], [uid]])
})

test('the messages of a queue that the metadata does not have yet are not released', () => {
  const { unclaimed } = open([])
  unclaimed.releaseStrays({ queueByUid: () => undefined } as unknown as Metadata, B)
  expect(unclaimed.uids()).toEqual([uid])
})

test('many queues are checked over several calls, and then again', () => {
  const { unclaimed, queues } = open([])
  const recovered = present(queues.get(uid))
  for (let i = 1; i < 3_000; i += 1) queues.set(uid + i, recovered)

  const checkedCounts = [1, 2, 3].map(() => {
    const checked: number[] = []
    unclaimed.releaseStrays({ queueByUid: (one: number) => void checked.push(one) } as unknown as Metadata, B)
    return checked.length
  })
  expect(checkedCounts).toEqual([2_048, 952, 2_048])
})

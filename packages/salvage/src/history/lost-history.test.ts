import { MemoryDisk } from '@warren/fakes'
import type { Lineage, NodeId, QueueUid } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { expect, test } from 'vitest'
import {
  forgetHistory,
  type LostHistory,
  noteUnforkedHistory,
  readLostHistory,
  rememberHistory,
  writeHistory,
} from './lost-history.ts'

const HISTORY: LostHistory = {
  lineage: 4 as Lineage,
  incarnation: 7,
  isComplete: true,
  running: [],
  queues: [],
  part: 0,
}

test('a lost history is remembered until it is forgotten', async () => {
  const disk = new MemoryDisk()
  expect(await readLostHistory(disk)).toBeUndefined()
  await writeHistory(disk, HISTORY)
  expect(await readLostHistory(disk)).toEqual(HISTORY)
  await forgetHistory(disk)
  expect(await readLostHistory(disk)).toBeUndefined()
})

test('of the queues of a lost history those count that the node led, mirrored, or may have the last copy of', async () => {
  const [self, other, third] = ['self' as NodeId, 'other' as NodeId, 'third' as NodeId]
  const none = { leader: other, mirrors: [], parted: [], syncSet: [other], epoch: 1, epochs: [], settings: {} }
  const queues = [
    { uid: 1, ...none, leader: self, parted: [other, third] },
    { uid: 2, ...none, mirrors: [self], quorum: [] },
    { uid: 3, ...none, parted: [self] },
    { uid: 4, ...none },
  ]
  const member = { id: other, running: false, incarnation: 1 }
  // As far as it is looked at.
  const metadata = {
    queues: () => queues,
    members: () => [member],
    sites: { promotions: 0 },
    member: () => member,
  } as unknown as Metadata
  const disk = new MemoryDisk()
  const partedOf = (uid: QueueUid) => (uid === 1 ? [{ node: other, index: 7, incarnation: 1 }] : [])
  await rememberHistory(disk, { self, lineage: 4 as Lineage, incarnation: 1, metadata, partedOf })
  const history = await readLostHistory(disk)
  expect(history?.queues.map(({ uid }) => uid)).toEqual([1, 2, 3])
  // Of the other one this leader knows how far it had everything.
  expect(history?.queues[0]?.mayHaveMore).toEqual([third])
})

test('a former mirror that the queue no longer lists is not counted on, because it may have deleted its replica', async () => {
  const queue = { uid: 1, leader: 'a', mirrors: [], parted: ['b'], syncSet: ['a'], epoch: 1, epochs: [], settings: {} }
  const metadata = {
    queues: () => [queue],
    members: () => [],
    sites: { promotions: 0 },
    member: () => ({ running: false, incarnation: 1 }),
  }
  const [listed, moved] = ['b', 'c'].map((node) => ({ node, index: 7, incarnation: 1 }))
  const disk = new MemoryDisk()
  await rememberHistory(disk, { self: 'a', lineage: 4, incarnation: 1, metadata, partedOf: () => [listed, moved] })
  expect((await readLostHistory(disk))?.queues[0]?.parted).toEqual([listed])
})

test.each([
  ['{"lineage":', 'lost-history.json cannot be read'],
  ['{"formatVersion":2}', 'lost-history.json has format 2; this version reads 1. Start the version that wrote it.'],
])('%s ends the start with a text for the operator', async (text, reason) => {
  const disk = new MemoryDisk()
  await disk.replaceFile('lost-history.json', Buffer.from(text))
  await expect(readLostHistory(disk)).rejects.toThrow(reason)
})

test.each([
  [HISTORY, HISTORY],
  [
    { ...HISTORY, dropped: [] },
    { ...HISTORY, dropped: [], isLeftAgain: true },
  ],
])('the unfinished history %j is kept when the node leaves another one', async (older, expected) => {
  const disk = new MemoryDisk()
  await writeHistory(disk, older)
  await rememberHistory(disk, { self: 'a', lineage: 5, incarnation: 8, metadata: undefined, partedOf: () => [] })
  expect(await readLostHistory(disk)).toEqual(expected)
})

test.each([
  [{}, true],
  [{ running: true }, false],
  [{ incarnation: 2 }, false],
])('a parted mirror with %j is known to have its messages: %s', async (member, isKnown) => {
  const queue = {
    uid: 1,
    leader: 'c',
    mirrors: [],
    parted: ['a', 'b'],
    syncSet: ['c'],
    epoch: 1,
    epochs: [],
    settings: {},
  }
  const metadata = {
    queues: () => [queue],
    members: () => [],
    sites: { promotions: 0 },
    member: () => ({ running: false, incarnation: 1, ...member }),
  }
  const mirror = { node: 'b', index: 7, incarnation: 1 }
  const disk = new MemoryDisk()
  await rememberHistory(disk, { self: 'a', lineage: 4, incarnation: 1, metadata, partedOf: () => [mirror] })
  const expected = isKnown ? { parted: [mirror], mayHaveMore: [] } : { parted: [], mayHaveMore: ['b'] }
  expect((await readLostHistory(disk))?.queues).toMatchObject([expected])
})

test('the removal of a history is synced, so that a power loss does not bring it back', async () => {
  const disk = new MemoryDisk()
  const synced: number[] = []
  disk.syncDirectory = async () => void synced.push(disk.files.size)
  await writeHistory(disk, HISTORY)
  await forgetHistory(disk)
  expect(synced).toEqual([0])
})

test.each(['null', '7'])('a history file with the JSON value %s is reported as unreadable', async (text) => {
  const disk = new MemoryDisk()
  await disk.replaceFile('lost-history.json', Buffer.from(text))

  await expect(readLostHistory(disk)).rejects.toThrow('cannot be read')
})

test('a node without metadata remembers the sites as it last knew them', async () => {
  const disk = new MemoryDisk()
  const sites = { promotions: 2, wasStandby: true }

  await rememberHistory(disk, { self: 'self', lineage: 4, incarnation: 1, metadata: undefined, sites })

  expect(await readLostHistory(disk)).toMatchObject(sites)
})

test.each([
  ['every later lineage is exclusive', [{ lineage: 4 }, { lineage: 5, isExclusive: true }], {}, true],
  ['a later lineage was forced', [{ lineage: 4 }, { lineage: 5, isExclusive: true }, { lineage: 6 }], {}, undefined],
  ['the node has continued too', [{ lineage: 5, isExclusive: true }], {}, undefined],
  ['the lineage is the same', [{ lineage: 4, isExclusive: true }], {}, undefined],
  ['the logs have diverged', [{ lineage: 4 }, { lineage: 5, isExclusive: true }], { divergedAt: 9 }, undefined],
  ['the cluster has forked since the last start', [{ lineage: 6 }], { hasNotForked: true }, undefined],
])('PLAN-9: whether a history has forked, if %s', async (_case, lineages, fields, expected) => {
  const disk = new MemoryDisk()
  await writeHistory(disk, { ...HISTORY, ...fields })
  await noteUnforkedHistory(disk, { lineages })
  expect((await readLostHistory(disk))?.hasNotForked).toBe(expected)
})

test.each([
  ['no history', undefined],
  ['an unforked history', { ...HISTORY, hasNotForked: true }],
  ['an unforked history that it has saved', { ...HISTORY, hasNotForked: true, dropped: [] }],
])('WIPED-5: a replaced node with %s on its disk salvages although one side has continued', async (_case, older) => {
  const disk = new MemoryDisk()
  if (older !== undefined) await writeHistory(disk, older)
  await rememberHistory(disk, { self: 'self', lineage: 4, incarnation: 7, metadata: undefined, wasReplaced: true })
  await noteUnforkedHistory(disk, { lineages: [{ lineage: 4 }, { lineage: 5, isExclusive: true }] })
  expect((await readLostHistory(disk)).hasNotForked).toBeUndefined()
})

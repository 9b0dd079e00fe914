import { ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { chunkOf, FakeStream, fakeNode, idsOf, promisesSettled, subBatch } from '../../test-support/stream-fakes.ts'
import { idRun, idRunsEntry } from './publisher-ids.ts'
import { SavedSets } from './saved-sets.ts'
import { StreamRepublisher } from './stream-republisher.ts'

const FORK = { offset: 4, checksum: 99 }
/** The messages of the publisher p, each of which is its own id. */
const named = (offset: number, ...ids: number[]) =>
  chunkOf(offset, ids.map(String), [idRunsEntry([idRun('p', offset, idsOf(...ids))])])

function setUp(gate = undefined) {
  const node = fakeNode()
  const files = new Map()
  const diverged = {
    sets: new SavedSets(),
    files: () => [...files.keys()],
    read: vi.fn(async (file) => files.get(file)),
    remove: async (file) => files.delete(file),
  }
  const appended: string[] = []
  const sequences = new Map<string, bigint>()
  const stream = Object.assign(new FakeStream(), {
    takesPublishes: true,
    resolve: (spec, done) => done(ok(spec.offset ?? stream.endOffset)),
    statistics: (done) => done(ok({ messageBytesReady: 0 })),
    tracking: (done) => done(ok({ sequences })),
    append: (publisher, source, _start, _end, idAt) =>
      appended.push(`${publisher.slice(12)} ${source.readBigUInt64BE(idAt)}`),
    confirm: vi.fn((tracker) => tracker.partDone()),
  })
  const metadata = { includes: () => false }
  const leader = { find: () => stream, askLeader: (_stream, _question, done) => done(ok(true)) }
  const republisher = new StreamRepublisher({ ...node, gate, diverged, metadata: () => metadata, ...leader })
  return {
    node,
    files,
    diverged,
    stream,
    sequences,
    metadata,
    republisher,
    save: (file: string, chunks: Buffer, header = {}) =>
      files.set(file, { stream: { uid: Number(file[0]), vhost: '/', name: 's', fork: FORK, ...header }, chunks }),
    /** Returns the name after `amq.salvage.` and the id of each entry that is sent. */
    async tick(): Promise<string[]> {
      republisher.tick()
      await promisesSettled()
      return appended.splice(0)
    },
  }
}

describe('entries', () => {
  test('of replicas whose retention has passed the fork have one name (REPUBLISH-3)', async () => {
    const { save, tick } = setUp()
    for (const checksum of [1, 2]) {
      save('7-a', chunkOf(4, ['x']), {
        fork: { offset: 0, index: 2, isRemoved: true, checksum },
        lost: { end: { lineage: 5 } },
      })
      expect(await tick()).toEqual(['1.5-2 4'])
    }
  })

  test('after a gap have a name of their own, also if a restart has left only their file (REPUBLISH-4)', async () => {
    const { save, tick } = setUp()
    save('7-b', chunkOf(6, ['z']), { fork: { ...FORK, resumedAt: 3 } })
    expect(await tick()).toEqual(['1.99-3 6'])
  })

  test('are sent once under the name of their history, with their former offsets as ids (REPUBLISH-3)', async () => {
    const { node, files, stream, republisher, save, tick } = setUp()
    save('7-a', Buffer.concat([chunkOf(4, [subBatch(['x', 'y'])]), chunkOf(6, ['z'])]))
    republisher.tick()
    expect([await tick(), files.size, stream.confirm.mock.calls.length]).toEqual([['1.99 4', '1.99 6'], 0, 1])
    expect(node.log.warn.mock.calls).toEqual([
      [expect.any(String), { vhost: '/', stream: 's', file: '7-a', messages: 3 }],
    ])
  })

  test('under another name of their epoch are skipped only if their bytes are the same (REPUBLISH-4)', async () => {
    const { sequences, stream, save, tick } = setUp()
    sequences.set('amq.salvage.1.77', 5n)
    stream.batches.push(chunkOf(0, ['x', 'other'], [idRunsEntry([idRun('amq.salvage.1.77', 0, idsOf(4, 5))])]))
    save('7-a', chunkOf(4, ['x', 'y', 'z']))
    expect(await tick()).toEqual(['1.99 5', '1.99 6'])
  })

  test('are sent without their ids if the file has no fork', async () => {
    const { save, tick } = setUp()
    save('7-a', named(4, 1), { fork: undefined })
    expect(await tick()).toEqual(['1 4'])
  })

  test("above the sequence are sent in the publisher's name, and again if the stream lacks them (REPUBLISH-2)", async () => {
    const { sequences, stream, save, tick } = setUp()
    sequences.set('p', 2n)
    stream.batches.push(named(4, 1))
    stream.confirm.mockImplementationOnce((tracker) => {
      stream.batches.push(named(5, 3))
      sequences.set('p', 4n)
      tracker.partDone()
    })
    save('7-a', Buffer.concat([named(4, 1, 2, 3, 4), chunkOf(8, ['plain'])]))
    expect(await tick()).toEqual(['1.99.p 5', 'as.p 3', 'as.p 4', '1.99 8', '1.99.p 7'])
  })

  test('that the leader has not taken in the name of their publisher are not sent in it again', async () => {
    const { save, tick } = setUp()
    save('7-a', named(4, 1))
    expect(await tick()).toEqual(['as.p 1', '1.99.p 4'])
  })

  test('are searched from the fork, from the start of another stream, and from the last file of a history', async () => {
    const { sequences, stream, save, tick } = setUp()
    sequences.set('p', 9n)
    stream.batches.push(named(4, 1), named(5, 2), named(6, 3))
    for (const [file, id] of Object.entries({ '7-a': 1, '7-b': 2, '8-a': 3 })) save(file, named(4, id))
    await tick()
    save('8-a', named(4, 3))
    expect([await tick(), stream.opened]).toEqual([[], [4, 5, 0, 0]])
  })
})

describe('a file stays on disk (DIVERGED-3)', () => {
  test.each([
    [
      'its first confirm fails',
      ({ confirm }) =>
        confirm.mockImplementationOnce((tracker) => tracker.partFailed(0, { cause: 'leaderUnreachable' })),
      1,
    ],
    [
      'its second confirm fails',
      ({ confirm }) =>
        confirm
          .mockImplementationOnce((tracker) => tracker.partDone())
          .mockImplementationOnce((tracker) => tracker.partFailed(0, { cause: 'leaderUnreachable' })),
      2,
    ],
    ['the stream is deleted', (stream) => Object.assign(stream, { isDeleted: true }), 2],
    ['the search fails', (stream) => Object.assign(stream, { tracking: (done) => done({ ok: false }) }), 0],
    [
      'the stream loses its leader during the search',
      (stream) => {
        stream.tracking = (done) => {
          stream.takesPublishes = false
          done(ok({ sequences: new Map() }))
        }
      },
      0,
    ],
  ])('with the later files of its stream if %s', async (_, fault, sent) => {
    const { node, files, stream, save, tick } = setUp()
    save('7-a', named(4, 1))
    save('7-b', chunkOf(5, ['later']))
    fault(stream)
    expect([(await tick()).length, files.size, node.log.error.mock.calls]).toEqual([sent, 2, []])
  })

  test('if it is damaged, is reported once, and delays no other', async () => {
    const { node, files, save, tick } = setUp()
    const damaged = chunkOf(4, ['x'])
    damaged[52] ^= 1
    save('7-a', damaged)
    save('7-b', chunkOf(5, ['y']))
    expect([await tick(), await tick(), [...files.keys()]]).toEqual([['1.99 5'], [], ['7-a']])
    expect(node.log.error.mock.calls).toEqual([[expect.any(String), { file: '7-a', reason: 'a chunk is damaged' }]])
  })

  test('unread while its stream is unavailable, which is logged once each time', async () => {
    const { node, diverged, stream, save, tick } = setUp()
    for (const round of [1, 2]) {
      stream.takesPublishes = false
      save('7-a', chunkOf(4, ['x']))
      expect([await tick(), await tick(), diverged.read.mock.calls.length]).toEqual([[], [], 2 * round - 1])
      stream.takesPublishes = true
      expect([await tick(), node.log.warn.mock.calls.length]).toEqual([['1.99 4'], 2 * round])
    }
  })

  test.each([
    [false, 1],
    [true, 0],
  ])(
    'under stricter retention, unless the surviving metadata includes the lost history: %s',
    async (isIncluded, left) => {
      const { files, stream, metadata, save, tick } = setUp()
      stream.record.settings.stream.bytesMax = 1000
      metadata.includes = () => isIncluded
      save('7-a', chunkOf(4, ['x']), { lost: { end: {}, limits: {} } })
      await tick()
      expect(files.size).toBe(left)
    },
  )
})

describe('the gate', () => {
  const gateOf = (permit) => ({
    permitFor: () => permit,
    isForced: () => false,
    report: vi.fn(),
    whileLocked: (_, act) => act(),
  })

  test("delays the search for another replica's entries until that replica has finished (REPUBLISH-4)", async () => {
    const lock = Promise.withResolvers()
    const { sequences, stream, save, tick } = setUp({
      ...gateOf('all'),
      whileLocked: (_, act) => lock.promise.then(act),
    })
    save('7-a', chunkOf(4, ['x', 'y']))
    expect(await tick(), 'while the other replica has the lock').toEqual([])

    sequences.set('amq.salvage.1.77', 4n)
    stream.batches.push(chunkOf(0, ['x'], [idRunsEntry([idRun('amq.salvage.1.77', 0, idsOf(4))])]))
    lock.resolve()

    expect(await tick()).toEqual(['1.99 5'])
  })

  test('selects the offsets to republish, and receives their number', async () => {
    const gate = gateOf({ 1: [[5, 2]] })
    const { save, tick } = setUp(gate)
    save('7-a', chunkOf(4, [...'wxyz']))
    expect(await tick()).toEqual(['1.99 5', '1.99 6'])
    expect(gate.report).toHaveBeenCalledWith('7-a', '', 2)
  })

  test.each([
    [['the stream does not exist or has no leader'], ({ stream }) => Object.assign(stream, { takesPublishes: false })],
    [
      ['the stream refuses them'],
      ({ stream }) =>
        Object.assign(stream, { confirm: (parts) => parts.partFailed(0, { cause: 'leaderUnreachable' }) }),
    ],
    [['EIO', 'damaged'], ({ diverged }) => diverged.read.mockRejectedValue(new Error('EIO'))],
  ])('receives the reason %j', async (report, prepare) => {
    const gate = gateOf('all')
    const parts = setUp(gate)
    parts.save('7-a', chunkOf(4, ['x']))
    prepare(parts)

    await parts.tick()

    expect(gate.report).toHaveBeenCalledWith('7-a', ...report)
  })

  test('may discard a file while it is being read', async () => {
    const { save, tick, diverged, files, node } = setUp(gateOf('all'))
    save('7-a', chunkOf(4, ['x']))
    diverged.read.mockRejectedValue(new Error('no such file'))

    const ticked = tick()
    files.clear()
    await ticked

    expect(node.log.error).not.toHaveBeenCalled()
  })
})

/** `StreamFollower` on a real log, with a leader that the test plays. */

import { MemoryDisk } from '@warren/fakes'
import { CorruptLogError } from '@warren/storage'
import { describe, expect, test, vi } from 'vitest'
import { FOLLOWING, OPEN } from '../../test-support/directory-node.ts'
import { chunkOf, fakeNode, promisesSettled, streamRecord } from '../../test-support/stream-fakes.ts'
import { openStreamStorage } from '../stream-storage.ts'
import { LocalReplica } from './local-replica.ts'
import { StreamFollower } from './stream-follower.ts'

const STANDBY = { standby: 'a' }

async function setUp(placement = {}) {
  const ports = fakeNode()
  const storage = await openStreamStorage({
    ...ports,
    disk: new MemoryDisk(),
    onFailure: (error) => Promise.reject(error),
  })
  const node = { ...ports, ...storage, turn: { hurry() {} }, hasStandbyDiskAlarm: () => false }
  const replica = new LocalReplica(node, 7)
  replica.update(streamRecord({ ...FOLLOWING, ...placement }))
  const follower = new StreamFollower(node, replica, 'b', { uid: 7, epoch: 2 }, 1)
  const receive = (message: object, bytes?: Buffer) => follower.receive({ session: 1, ...message }, bytes)
  return {
    node,
    replica,
    follower,
    receive,
    chunk: (more = {}, bytes = chunkOf(0, ['x'])) => receive({ kind: 'chunks', fromIndex: 0, ...more }, bytes),
    /** The messages to the leader since the last call. */
    async answers() {
      for (let i = 0; i < 3; i += 1) {
        node.network.endTurn()
        await promisesSettled()
      }
      return node.network.sent.splice(0)
    },
  }
}

async function following(placement = {}) {
  const parts = await setUp(placement)
  parts.follower.open(OPEN)
  await parts.answers()
  return parts
}

describe('at the start of a session', () => {
  test.each([
    [0, false],
    [1, true],
  ])('an empty log that lacks %i confirmable chunks is partial: %s', async (confirmableIndex, isPartial) => {
    const { follower, answers } = await setUp()
    follower.open({ ...OPEN, confirmableIndex })
    expect(await answers()).toMatchObject([{ kind: 'have', endIndex: 0, isPartial }])
  })

  async function unreadable(error: Error, placement = {}) {
    const parts = await setUp(placement)
    vi.spyOn(parts.node.store, 'openLog').mockRejectedValueOnce(error)
    const setAside = vi.spyOn(parts.node.store, 'setAside').mockResolvedValue(undefined)
    parts.follower.open(OPEN)
    return { ...parts, setAside }
  }

  test('a corrupt log is set aside and copied again', async () => {
    const { answers, setAside } = await unreadable(new CorruptLogError('bad'))
    expect(await answers()).toMatchObject([{ kind: 'have' }])
    expect(setAside).toHaveBeenCalledOnce()
  })

  test('any other error ends the session, and leaves the lag valid', async () => {
    const { answers, node } = await unreadable(new Error('EIO'), STANDBY)
    expect(await answers()).toMatchObject([{ kind: 'restart' }])
    expect(node.proposals).toEqual([])
  })

  test('a corrupt standby log stays if the session ends while the lag is valid (STANDBY-STREAM-9)', async () => {
    const { answers, node, follower, setAside } = await unreadable(new CorruptLogError('bad'), STANDBY)
    await answers()
    follower.close()
    node.proposals[0].done({ ok: false })
    await node.time.nextTimer()

    expect(await answers()).toEqual([])
    expect(setAside).not.toHaveBeenCalled()
  })
})

describe('chunks', () => {
  test('of another session are ignored', async () => {
    const { chunk, replica } = await following()
    chunk({ session: 2 })
    expect(replica.log.endIndex).toBe(0)
  })

  test.each([
    ['a gap', ({ chunk }) => chunk({ fromIndex: 1 })],
    ['a damaged chunk', ({ chunk }) => chunk({}, Buffer.alloc(100))],
    ['an invalid base', ({ receive }) => receive({ kind: 'base' }, Buffer.alloc(100))],
  ])('are ignored after %s, which ends the session', async (_, event) => {
    const parts = await following()
    event(parts)
    parts.chunk()

    expect(await parts.answers()).toMatchObject([{ kind: 'restart', session: 1 }])
    expect(parts.replica.log.endIndex).toBe(0)
    expect(parts.replica.isCurrent).toBe(false)
  })

  test('are acknowledged once by a mirror, despite a standby disk alarm', async () => {
    const { node, chunk, follower, answers } = await following()
    node.hasStandbyDiskAlarm = () => true
    chunk()
    expect(await answers()).toMatchObject([{ kind: 'ack', syncedIndex: 1 }])

    follower.tick()
    expect(await answers()).toEqual([])
  })
})

test('a release is confirmed, and compaction keeps the tracking entries at its index (PROMOTED-1)', async () => {
  const { chunk, answers, receive, replica } = await following(STANDBY)
  const keepTrackingAt = vi.spyOn(replica.log, 'keepTrackingAt')
  chunk()
  await answers()

  receive({ kind: 'release', index: 1 })

  expect(await answers()).toMatchObject([{ kind: 'released', index: 1 }])
  expect(keepTrackingAt).toHaveBeenCalledWith(1)
})

test.each([
  [STANDBY, [[0]]],
  [{}, []],
])('only a standby replica keeps tracking entries before a release: %j', async (placement, calls) => {
  const { follower, answers, replica } = await setUp(placement)
  const keepTrackingAt = vi.spyOn(await replica.open(), 'keepTrackingAt')
  follower.open(OPEN)
  await answers()
  expect(keepTrackingAt.mock.calls).toEqual(calls)
})

describe('a closed session', () => {
  test('confirms neither chunks nor a release', async () => {
    const { chunk, receive, follower, answers } = await following(STANDBY)
    chunk()
    receive({ kind: 'release', index: 1 })
    follower.close()
    expect(await answers()).toEqual([])
  })

  test('does not send a withheld acknowledgement', async () => {
    const { node, chunk, follower, answers } = await following(STANDBY)
    node.hasStandbyDiskAlarm = () => true
    chunk()
    await answers()

    follower.close()
    node.hasStandbyDiskAlarm = () => false
    follower.tick()
    expect(await answers()).toEqual([])
  })

  test('does not open the log', async () => {
    const { follower, answers, replica } = await setUp()
    follower.open(OPEN)
    follower.close()
    await answers()
    expect(replica.log).toBeUndefined()
  })

  test('does not discard the log for a base that it had received', async () => {
    const { node, chunk, receive, follower, answers, replica } = await following(STANDBY)
    chunk()
    await answers()
    receive({ kind: 'base' }, (await replica.log.base()).bytes)
    await answers()

    follower.close()
    node.proposals[0].done({ ok: true })

    expect(await answers()).toEqual([])
    expect(replica.log.endIndex).toBe(1)
  })
})

import { MirrorRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

/**
 * Seeds that once failed, for what they showed then (a seed means the same only to the simulator of its day):
 * 1: a publish that reached a node which led the queue no more was confirmed as if the queue had been deleted.
 * 3: a node that had restarted led on in its old epoch until it was announced, and gave indexes out again.
 * 5: a mirror was let into the sync set while it lacked what had been confirmed without it.
 * 110535: a mirror that was dropped and made anew was taken to be in step by the answer of the one before.
 * 30781: what a node had sent again before it restarted came after its restart was known, and was taken in once more.
 * 700757: a leader that came back when its queue was mirrored no more took in anew what it had on its disk.
 * 920554: a leader of several queues that was drained kept a message that the next leader lacked.
 * 11000009: what was published before the queue had mirrors came when it had led elsewhere, and was taken in behind what followed it.
 * 25: a full queue that refuses with a dead letter wrote one each time that the letter it had refused was sent again.
 * 3333: a leader that another one had replaced for a while took only its own deliveries for seen.
 * 4597: a mirror forgot in a crash that its leader did not have a message, and kept the one that came in its place as well.
 * 22399: a lane closed while a consumer's cancel waited for contents to come back, and what it was given then came back never.
 */
const REGRESSIONS = [1, 3, 5, 25, 3333, 4597, 22_399, 30_781, 110_535, 700_757, 920_554, 11_000_009]

/** 186: a node that led again after a restart took a publish for one that it had, for its log still said so. */
const QUORUM_REGRESSIONS = [186]

test('mirrored queues keep their promises with every seed that once failed', async () => {
  await holdSeeds(REGRESSIONS, (seed) => new MirrorRun(seed).run())
})

test('mirrored queues keep their promises with new seeds', async () => {
  await holdSeeds(seedsFrom(30_000, 12), (seed) => new MirrorRun(seed).run())
})

test('quorum queues keep their promises with every seed that once failed', async () => {
  await holdSeeds(QUORUM_REGRESSIONS, (seed) => new MirrorRun(seed, { isQuorum: true }).run())
})

test('quorum queues keep their promises with new seeds', async () => {
  await holdSeeds(seedsFrom(40_000, 6), (seed) => new MirrorRun(seed, { isQuorum: true }).run())
})

test('an id is taken once, whoever fails', async () => {
  await holdSeeds(seedsFrom(50_000, 3), (seed) =>
    new MirrorRun(seed, { isQuorum: seed % 2 === 0, isRepeating: true }).run(),
  )
})

/** 31, 45: the only mirror that had the message was drained. */
const DAMAGED_REGRESSIONS = [31, 45]

test('a disk that rots costs what no other has, and tells of it', async () => {
  await holdSeeds([...DAMAGED_REGRESSIONS, ...seedsFrom(60_000, 4)], (seed) =>
    new MirrorRun(seed, { isQuorum: seed % 3 === 0, isRotting: true }).run(),
  )
})

/**
 * 204: a message got the time to live that its queue was given after it had come.
 * 1003: a queue that got groups handed out by arrival still, while it read what was out back from its disk.
 * 135: a basic.get that had waited for contents was answered before the queue had its new order.
 */
const CHANGED_REGRESSIONS = [135, 152, 204, 1_003]

test('queues that change in place keep their promises with every seed that once failed', async () => {
  await holdSeeds(CHANGED_REGRESSIONS, (seed) => new MirrorRun(seed, { isChanging: true }).run())
})

test('queues that change in place keep their promises with new seeds', async () => {
  await holdSeeds(seedsFrom(60_000, 4), (seed) => new MirrorRun(seed, { isChanging: true }).run())
})

test('a seed is a whole run of mirrored queues: it comes out the same each time', async () => {
  expect(await new MirrorRun(7).run()).toEqual(await new MirrorRun(7).run())
})

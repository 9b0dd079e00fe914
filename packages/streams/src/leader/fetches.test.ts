import { expect, test, vi } from 'vitest'
import { scriptedReplica } from '../../test-support/scripted-replica.ts'
import { chunkOf, fakeNode } from '../../test-support/stream-fakes.ts'
import { Fetches } from './fetches.ts'

const CHUNK = chunkOf(0, ['x'])

function setUp() {
  const { network } = fakeNode()
  const replica = scriptedReplica(CHUNK)
  const fetches = new Fetches(replica, network)
  const answers = []
  const fetch = (from: string, offset: number) =>
    fetches.add(from, offset, (_result, bytes) => answers.push(bytes), 0, Infinity)
  return { network, replica, fetches, answers, fetch }
}

test.each([
  ['b', 0],
  ['a', 1],
])('a batch is released only if a lane has copied it (to node %s)', (from, unreleased) => {
  const { fetch, answers, replica } = setUp()
  fetch(from, 0)
  expect(answers).toEqual([CHUNK])
  expect(replica).toMatchObject({ unreleased, openReaders: 0 })
})

test('a fetch waits for a congested lane, and gets one empty answer after 5 s', () => {
  const { fetch, answers, fetches, network } = setUp()
  const mustWait = vi.spyOn(network, 'mustWait').mockReturnValueOnce(true)
  fetch('b', 0)
  fetches.tick(4_999)
  expect(answers).toEqual([])

  fetches.tick(5_000)
  const [[, retry]] = mustWait.mock.calls
  retry()
  expect(answers).toEqual([undefined])
})

test('the readers of waiting fetches are closed with the epoch', () => {
  const { fetch, fetches, replica } = setUp()
  fetch('b', 1)
  fetches.close()
  expect(replica.openReaders).toBe(0)
})

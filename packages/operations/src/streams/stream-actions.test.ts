import { fail, ok } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { definedNode, failure, queue, recordOf, stream, succeeded } from '../../test-support/defined-node.ts'
import { scriptStreams } from '../../test-support/scripted-streams.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { askStream } from './stream-access.ts'
import { resetStreamPublisher, streamStatus, streamTracking, truncateStream } from './stream-actions.ts'

function setUp() {
  const place = definedNode({ queues: [stream('s'), queue('q')] })
  const record = recordOf(place, 's')
  const leader = scriptStreams(place)('s')
  leader.entries.sequence.set('app', 0n).set('amq.salvage.1', 5n)
  return { place, record, leader, run: (action, input = {}) => runOnQueue(place, action, record, input) }
}

test('the status has the offsets of the last messages, and none for a disconnected replica', async () => {
  const { leader, run } = setUp()
  leader.replicas = [
    { node: 'id-a', log: { syncedOffset: 120 } },
    { node: 'id-b', log: { syncedOffset: 50, damaged: [{ firstOffset: 20, endOffset: 30 }] } },
    { node: 'id-c' },
  ]

  expect(succeeded(await run(streamStatus))).toMatchObject({
    first_offset: 10,
    committed_offset: 99,
    replicas: [
      { node: 'rabbit@a', offset: 119, committed_offset: 99 },
      { offset: 49, committed_offset: 49, damaged: [{ from: 20, to: 29 }] },
      { offset: null, committed_offset: null },
    ],
  })
})

test('the publishers that republish saved messages are not listed', async () => {
  expect(await setUp().run(streamTracking)).toEqual(ok({ offsets: [], writers: [['app', 0n]] }))
})

test('resetting a publisher deletes its sequence', async () => {
  const { leader, run } = setUp()

  expect(await run(resetStreamPublisher, { publisher: 'app' })).toEqual(ok(undefined))
  expect(leader.entries.sequence.get('app')).toBeUndefined()
})

test.each([
  ['amq.salvage.1', 'invalid'],
  ['unknown', 'missing'],
])('resetting the publisher %s is refused as %s', async (publisher, kind) => {
  expect(await setUp().run(resetStreamPublisher, { publisher })).toEqual(failure(kind))
})

test.each([
  [{ offset: 30 }, 20, 30],
  [{ time: '1970-01-01T00:01Z' }, 50, 60],
  [{ time: '1970-01-01' }, 0, 10],
])('truncating at %j deletes %i messages', async (input, messages, first) => {
  expect(await setUp().run(truncateStream, input)).toEqual(ok({ messages, first_offset: first }))
})

test.each([{}, { offset: 30, time: '2030-01-01' }, { time: '12' }, { time: '2030-13-45' }, { time: '1969-01-01' }])(
  'truncating at %j is invalid',
  async (input) => {
    expect(await setUp().run(truncateStream, input)).toEqual(failure('invalid'))
  },
)

test.each([
  ['status', streamStatus],
  ['tracking', streamTracking],
  ['tracked', resetStreamPublisher],
  ['resolve', truncateStream],
  ['truncate', truncateStream],
])('a failed %s request fails its action', async (request, action) => {
  const { leader, run } = setUp()
  leader.failing = request

  expect(await run(action, { publisher: 'app', offset: 30 })).toEqual(failure('unavailable'))
})

describe('a request to a stream', () => {
  const answer = (_stream, done) => done(ok(1))

  test('is refused for a classic queue', async () => {
    const { place } = setUp()

    expect(await askStream(place, recordOf(place, 'q'), answer)).toEqual(failure('rejected', 'is not a stream'))
  })

  test('fails at once if the stream is down', async () => {
    const { place, record } = setUp()

    expect(await askStream(place, { ...record, state: 'down' }, answer)).toEqual(failure('unavailable'))
  })

  test('names a stream that was deleted meanwhile', async () => {
    const { place, record } = setUp()

    expect(await askStream(place, record, (_stream, done) => done(fail({ kind: 'notFound' })))).toEqual(
      fail({ kind: 'notFound', entity: 'queue', name: 's', vhost: '/' }),
    )
  })

  test.each([true, false])('is sent from a standby node only if the leader is reachable (%s)', async (isReachable) => {
    const { place, record } = setUp()
    place.app.isStandby = true
    place.app.standby = {
      status: () => ({
        members: [
          { id: record.leader, isReachable },
          { id: 'id-b', isReachable: true },
        ],
      }),
    }

    expect((await askStream(place, record, answer)).ok).toBe(isReachable)
  })
})

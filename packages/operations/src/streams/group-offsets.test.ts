import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import {
  asAnn,
  binding,
  definedNode,
  exchange,
  failure,
  inOther,
  queue,
  recordOf,
  stream,
  succeeded,
} from '../../test-support/defined-node.ts'
import { stopClocks } from '../../test-support/scripted-messages.ts'
import { scriptStreams } from '../../test-support/scripted-streams.ts'
import { runAction } from '../registry/run-action.ts'
import {
  activateStreamConsumer,
  deleteStreamGroup,
  listStreamGroups,
  reactivateGroups,
  rewindStreamGroup,
} from './group-actions.ts'

const MEMBERS = [
  { label: 'idle', node: 'id-a', isActive: false },
  { label: 'busy', node: 'id-a', isActive: true },
]

/** Group `g` reads the super stream `s`, and group `h` the stream `far` in another vhost. */
function setUp() {
  const partitions = ['s-0', 's-1']
  const place = definedNode({
    queues: [...partitions.map(stream), inOther(stream('far')), queue('q')],
    exchanges: [exchange('s', 'direct', { 'x-super-stream': true })],
    bindings: partitions.map((name, order) =>
      binding('s', name, { routing_key: String(order), arguments: { 'x-stream-partition-order': order } }),
    ),
  })
  const leaderOf = scriptStreams(place)
  leaderOf('s-0').groups = { g: { position: 40, lag: 60 } }
  leaderOf('s-1').groups = { g: {} }
  leaderOf('far').groups = { h: {} }
  const run = (action, input = {}) =>
    runAction(place, action, { vhost: '/', stream: 's', group: 'g', to: 'first', ...input })
  return { place, leaderOf, run }
}

const listedStreams = async (context, input) =>
  succeeded(await runAction(context, listStreamGroups, input))
    .map((row) => row.stream)
    .sort()

test('a group is listed with its last processed offset, its lag and its active member', async () => {
  const { leaderOf, run } = setUp()
  stopClocks()
  const ageSeconds = Math.floor(Date.now() / 1000) - 40 // Offset 40 was written at 40 seconds.
  leaderOf('s-0').groups.g.members = MEMBERS

  expect(succeeded(await run(listStreamGroups))).toMatchObject([
    { super_stream: 's', stream: 's-0', offset: 39, lag: 60, lag_seconds: ageSeconds, active_member: 'busy' },
    { super_stream: 's', stream: 's-1', offset: null, lag: 0, lag_seconds: 0, active_member: null },
  ])
})

test.each([
  [{}, ['far', 's-0', 's-1']],
  [{ vhost: '/' }, ['s-0', 's-1']],
  [{ vhost: '/', stream: 's-1' }, ['s-1']],
  [{ group: 'h' }, ['far']],
])('the list for %j covers %j', async (input, names) => {
  expect(await listedStreams(setUp().place, input)).toEqual(names)
})

test('a user sees no groups in a vhost without access', async () => {
  const context = asAnn(setUp().place)

  expect(await listedStreams(context, {})).toEqual(['s-0', 's-1'])
  expect(await runAction(context, listStreamGroups, { vhost: 'other', stream: 'far' })).toEqual(failure('missing'))
})

test('a stream cannot be named without its vhost', async () => {
  expect(await setUp().run(listStreamGroups, { vhost: undefined })).toEqual(failure('invalid'))
})

test('a standby node lists no groups', async () => {
  const { place, run } = setUp()
  place.app.isStandby = true

  expect(await run(listStreamGroups)).toEqual(failure('conflict'))
})

test('an unavailable stream does not fail the list of all streams', async () => {
  const { place, leaderOf } = setUp()
  leaderOf('s-0').failing = 'describe'

  expect(await listedStreams(place, {})).toEqual(['far', 's-1'])
})

test.each([
  ['describe', listStreamGroups],
  ['timeAt', listStreamGroups],
  ['position', rewindStreamGroup],
  ['resolve', rewindStreamGroup],
  ['rewind', rewindStreamGroup],
  ['activate', activateStreamConsumer],
])('a failed %s request to a named stream fails the action', async (request, action) => {
  const { leaderOf, run } = setUp()
  leaderOf('s-0').failing = request

  expect(await run(action)).toEqual(failure('unavailable', "'s-0'"))
})

test.each([rewindStreamGroup, deleteStreamGroup, activateStreamConsumer])(
  '$name needs an existing stream and group',
  async (action) => {
    const { run } = setUp()

    expect(await run(action, { stream: 'q' })).toEqual(failure('missing', 'no stream'))
    expect(await run(action, { group: 'h' })).toEqual(failure('missing', 'no consumer group'))
  },
)

test.each([
  ['first', 10],
  ['next', 100],
  ['1970-01-01T00:01:00Z', 60],
])('rewinding to %s sets offset %i in every partition', async (to, offset) => {
  const { leaderOf, run } = setUp()

  expect(await run(rewindStreamGroup, { to })).toEqual(
    ok([
      { stream: 's-0', offset },
      { stream: 's-1', offset },
    ]),
  )
  expect(leaderOf('s-1').groups).toEqual({ g: { position: offset } })
})

test('an offset applies to one partition only', async () => {
  const { run } = setUp()

  expect(await run(rewindStreamGroup, { to: 25 })).toEqual(failure('invalid', 'name one partition'))
  expect(await run(rewindStreamGroup, { to: 25, stream: 's-1' })).toEqual(ok([{ stream: 's-1', offset: 25 }]))
})

test.each([
  ['25', 25],
  ['first', 'first'],
])('ctl reads the position %j as %j', (text, to) => {
  const { parse } = rewindStreamGroup.commands[0].arguments.find(({ name }) => name === 'position')

  expect(parse(text)).toEqual(ok(to))
})

test('a stream that stores too many groups refuses the change', async () => {
  const { leaderOf, run } = setUp()
  leaderOf('s-1').request = ({ kind }, done) => done(ok(kind === 'rewind' ? { refusal: 'tooManyGroups' } : {}))

  expect(await run(rewindStreamGroup)).toEqual(failure('rejected', 'too many offsets and groups'))
})

test('a group is deleted from every partition', async () => {
  const { run } = setUp()

  expect(await run(deleteStreamGroup)).toEqual(ok(undefined))
  expect(await run(listStreamGroups)).toEqual(ok([]))
})

test('a group with members is deleted from no partition', async () => {
  const { leaderOf, run } = setUp()
  leaderOf('s-0').groups.g.members = MEMBERS

  expect(await run(deleteStreamGroup)).toEqual(failure('rejected', 'the group has members'))
  expect(leaderOf('s-1').groups).toHaveProperty('g')
})

test('only the groups with an active member are reactivated', async () => {
  const { place, leaderOf } = setUp()
  leaderOf('s-0').groups.running = { members: MEMBERS }

  await reactivateGroups(place, recordOf(place, 's-0'))

  expect(leaderOf('s-0').activated).toEqual(['running'])
})

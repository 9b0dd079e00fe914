import { fail, ok } from '@warren/kernel'
import { PARENT_END_STATE } from '@warren/streams'
import { describe, expect, test, vi } from 'vitest'
import {
  asAnn,
  binding,
  containing,
  define,
  definedNode,
  failure,
  namesOf,
  queue,
  succeeded,
} from '../../test-support/defined-node.ts'
import { scriptStreams } from '../../test-support/scripted-streams.ts'
import { runAction } from '../registry/run-action.ts'
import { deleteSuperStream } from '../topology/delete-super-stream.ts'
import { addPartitions, addSuperStream, listSuperStreams } from './super-stream-actions.ts'

const FOUR = { partitions: 4 }

/** The super stream `s` has two partitions. */
async function setUp() {
  const place = { ...definedNode(), log: { warn: vi.fn() } }
  const run = (action, input = {}) => runAction(place, action, { vhost: '/', name: 's', ...input })
  const list = async () => succeeded(await run(listSuperStreams, { vhosts: ['/'] })).map(({ partitions }) => partitions)
  succeeded(await run(addSuperStream, { partitions: 2 }))
  return { place, run, list, leaderOf: scriptStreams(place) }
}

test.each([
  [{}, ['t-0', 't-1', 't-2']],
  [{ binding_keys: ['us', 'eu'] }, ['t-us', 't-eu']],
])('a super stream with %j has the partitions %j', async (input, partitions) => {
  const { run, list } = await setUp()

  succeeded(await run(addSuperStream, { name: 't', ...input }))

  expect(await list()).toEqual([['s-0', 's-1'], partitions])
})

test.each([
  [{ partitions: 1, binding_keys: ['a'] }, 'invalid', 'either'],
  [{ binding_keys: ['a', 'a'] }, 'invalid', 'must differ'],
  [{ partitions: 2 }, 'rejected', "super stream or exchange 's' already exists"],
  [{ name: 't' }, 'rejected', "stream or queue 't-1' already exists"],
])('creating a super stream with %j is %s', async (input, kind, text) => {
  const { place, run } = await setUp()
  define(place, { queues: [queue('t-1')] })

  expect(await run(addSuperStream, input)).toEqual(failure(kind, text))
})

test('deleting a super stream deletes and logs its partitions', async () => {
  const { place, run, list } = await setUp()

  expect(namesOf(succeeded(await run(deleteSuperStream)))).toEqual(['s-0', 's-1'])
  expect(await list()).toEqual([])
  expect(place.log.warn).toHaveBeenCalledWith(expect.any(String), expect.objectContaining({ queues: ['s-0', 's-1'] }))
})

describe.each([deleteSuperStream, addPartitions])('$name', (action) => {
  test('fails without a metadata quorum', async () => {
    const { place, run } = await setUp()
    place.app.unavailable = { kind: 'unavailable', text: 'no quorum' }

    expect(await run(action, FOUR)).toEqual(failure('unavailable', 'no quorum'))
  })

  test('finds neither an ordinary exchange nor a super stream in a vhost without access', async () => {
    const { place, run } = await setUp()
    succeeded(await run(addSuperStream, { vhost: 'other' }))

    expect(await run(action, { ...FOUR, name: 'amq.direct' })).toEqual(failure('missing'))
    expect(await runAction(asAnn(place), action, { ...FOUR, vhost: 'other', name: 's' })).toEqual(failure('missing'))
  })
})

test.each([
  [deleteSuperStream, 's', ['configure s', 'configure s-0', 'configure s-1']],
  [deleteSuperStream, 'absent', []],
  [addPartitions, 's', ['configure s', 'read s', 'configure s-2', 'write s-2', 'configure s-3', 'write s-3']],
  [addPartitions, 'absent', []],
])('a change needs permissions on the exchange and the affected partitions (%#)', async (action, name, expected) => {
  const { place } = await setUp()

  const required = action.permission.resources({ ...FOUR, vhost: '/', name }, place.app.metadata)

  expect(required.map((each) => `${each.access} ${each.name}`)).toEqual(expected)
})

describe('adding partitions', () => {
  test('records the end of its parent in each new partition', async () => {
    const { run, leaderOf } = await setUp()
    leaderOf('s-1').end = 77

    expect(await run(addPartitions, FOUR)).toEqual(ok({ added: ['s-2', 's-3'], warnings: [] }))
    expect(leaderOf('s-2').entries.state.get(PARENT_END_STATE)).toBe('100')
    expect(leaderOf('s-3').entries.state.get(PARENT_END_STATE)).toBe('77')
  })

  test('records no end while a node may still have publishes for a parent', async () => {
    const { run, leaderOf } = await setUp()
    leaderOf('s-0').failing = 'flush'

    expect(await run(addPartitions, FOUR)).toMatchObject(ok({ warnings: containing(["'s-0'"]) }))
    expect(leaderOf('s-2').entries.state.size).toBe(0)
  })

  test('extends only the groups that read all partitions', async () => {
    const { run, leaderOf } = await setUp()
    leaderOf('s-0').groups = { partial: {}, g: {}, h: {} }
    leaderOf('s-1').groups = { g: {}, h: {} }

    await run(addPartitions, FOUR)

    expect(leaderOf('s-3').groups).toEqual({ g: { position: 0 }, h: { position: 0 } })
  })

  test.each([
    ['resolve', 's-0'],
    ['track', 's-2'],
    ['describe', 's-1'],
    ['position', 's-3'],
  ])('reports a failed %s request to %s', async (request, name) => {
    const { run, leaderOf } = await setUp()
    for (const parent of ['s-0', 's-1']) leaderOf(parent).groups = { g: {} }
    leaderOf(name).failing = request

    expect(await run(addPartitions, FOUR)).toEqual(failure('unavailable', name))
  })

  test.each([1, 3])('refuses %i, which is no multiple of two', async (partitions) => {
    const { run } = await setUp()

    expect(await run(addPartitions, { partitions })).toEqual(failure('rejected', 'a multiple, such as 4'))
  })

  test('is refused while a partition is bound twice', async () => {
    const { place, run } = await setUp()
    define(place, {
      bindings: [binding('s', 's-0', { routing_key: 'again', arguments: { 'x-stream-partition-order': 2 } })],
    })

    expect(await run(addPartitions, FOUR)).toEqual(failure('rejected', 'bound twice'))
  })

  test('is independent of completed additions, also those of other super streams', async () => {
    const { run } = await setUp()
    await run(addSuperStream, { name: 't', partitions: 1 })
    await run(addPartitions, FOUR)

    expect(await run(addPartitions, { name: 't', partitions: 2 })).toMatchObject(ok({ added: ['t-1'] }))
    expect(await run(addPartitions, { name: 't', partitions: 4 })).toMatchObject(ok({ added: ['t-2', 't-3'] }))
  })

  test('must first complete an interrupted addition', async () => {
    const { place, run } = await setUp()
    const { app } = place
    app.propose = async (command) =>
      command.destination?.name === 's-3' ? fail({ kind: 'unavailable' }) : app.do(command)
    await run(addPartitions, FOUR)
    app.propose = async (command) => app.do(command)

    expect(await run(addPartitions, { partitions: 6 })).toEqual(failure('rejected', 'asking for 4 partitions'))
    expect(await run(addPartitions, FOUR)).toMatchObject(ok({ added: ['s-2', 's-3'] }))
  })
})

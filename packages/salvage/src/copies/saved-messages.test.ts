import { ManualTime, MemoryDisk } from '@warren/fakes'
import { fail, ok, SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { CopyRegistry } from './copy-registry.ts'
import { SavedMessages } from './saved-messages.ts'

const LED_BY_A = { leader: 'a', epoch: 1, epochs: [] }

function copyOf(first: number, count: number, fields = {}) {
  const queue = { id: 'file', kind: 'queue', vhost: '/', queue: 'q', uid: 9, lineage: 4, lost: LED_BY_A }
  const progress = { published: 0, isStarted: false, isDamaged: false, state: 'kept', reason: '' }
  return { ...queue, ...progress, contents: { 1: [[first, count]] }, messages: count, bytes: 10 * count, ...fields }
}

/** Nodes whose sources have the given copies, and never act on a decision. */
async function clusterOf(copies: Record<string, object[]>) {
  const time = new ManualTime()
  const members = Object.keys(copies).map((id) => ({ id, name: id }))
  const disks = Object.fromEntries(members.map(({ id }) => [id, new MemoryDisk()]))
  const [handlers, registries, down] = [new Map(), new Map(), new Set()]
  const metadata = { allMembers: () => members, member: (id) => ({ id, name: id }) }
  const start = async (self) => {
    await registries.get(self)?.stop()
    const access = {
      current: metadata,
      reachable: (node) => !down.has(node),
      handle: (_name, handler) => handlers.set(self, handler),
      request: (node, _name, payload, done) =>
        handlers.get(node)(self, payload, (answer) => done(answer.ok ? ok(answer.value) : fail({ kind: 'refused' }))),
    }
    const registry = await CopyRegistry.open({
      disk: disks[self],
      self,
      metadata: access,
      clock: time,
      timers: time,
      log: SILENT_LOG,
    })
    registry.add({ copies: () => copies[self], wake: () => {} })
    registry.serve()
    registries.set(self, registry)
    return new SavedMessages({ registry, metadata: access, clock: time })
  }
  const api = (await Promise.all(members.map(({ id }) => start(id)))).at(-1)
  const listed = async (selection = {}) =>
    (await api.list(selection)).entries.map(({ node, messages }) => `${node}: ${messages}`)
  const passMinute = async () => {
    time.advance(60_000)
    await new Promise((resolve) => setImmediate(resolve))
  }
  return {
    api,
    listed,
    registries,
    start,
    down,
    disks,
    passMinute,
    decisionOn: (node) => registries.get(node).decisionOn('file'),
  }
}

test('each message is listed once, under the first node that answers (SAVED-1)', async () => {
  const { api, listed, down } = await clusterOf({ b: [copyOf(5, 10)], a: [copyOf(1, 10)], c: [copyOf(1, 8)], x: [] })
  expect(await listed()).toEqual(['a: 10', 'b: 4'])
  expect((await api.list()).entries.map(({ bytes }) => bytes)).toEqual([100, 40])

  down.add('a')
  expect(await listed()).toEqual(['b: 10', 'c: 4'])
  expect((await api.list()).unanswered).toEqual(['a'])
})

test.each([
  ['prepared', 'a', 'b', ['a: 2', 'b: 3']],
  ['enqueued', 'b', 'a', ['a: 5']],
])("a commit's messages are listed once if the first copy has %s them (SAVED-5)", async (_, one, other, expected) => {
  const prepared = copyOf(0, 2, { contents: { 'commit c': [[0, 2]] } })
  const enqueuedParts = [{ commit: 'c', firstIndex: 2 ** 32 + 3, count: 2 }]
  const { listed } = await clusterOf({ [one]: [prepared], [other]: [copyOf(2 ** 32 + 1, 5, { enqueuedParts })] })
  expect(await listed()).toEqual(expected)
})

test('a decision holds for a node that returns later, but only for the decided messages (SAVED-2)', async () => {
  const { api, listed, down } = await clusterOf({ a: [copyOf(1, 12)], b: [copyOf(1, 10)], x: [] })
  down.add('a')
  await api.discard({})
  expect(await listed()).toEqual([])
  down.clear()
  expect(await listed()).toEqual(['a: 2'])
})

test('two lost histories share only the indexes of their common epochs (SAVED-3)', async () => {
  const inEpoch2 = (leader, lineage) => {
    const lost = { leader, epoch: 2, epochs: [{ epoch: 2, begunAt: lineage, leader }] }
    return copyOf(1, 8, { lost, lineage, contents: { 1: [[1, 5]], 2: [[100, 3]] } })
  }
  const { listed } = await clusterOf({ a: [inEpoch2('a', 4)], b: [inEpoch2('b', 5)] })
  expect(await listed()).toEqual(['a: 8', 'b: 3'])
})

test("the former leader answers for its mirrors' surplus, unless they may have had more (SAVED-4)", async () => {
  const leader = copyOf(5, 6, { mayHaveMore: ['c'] })
  const { listed } = await clusterOf({ a: [leader], b: [copyOf(3, 8)], c: [copyOf(5, 7)] })
  expect(await listed()).toEqual(['a: 6', 'c: 1'])
})

test('a decision survives a restart, and one that cannot be stored is reported and has no effect (DECISION-1)', async () => {
  const { api, start, disks, decisionOn } = await clusterOf({ a: [copyOf(1, 3)], b: [copyOf(1, 3)], x: [] })
  vi.spyOn(await disks.b.subdirectory('kept-aside'), 'replaceFile').mockRejectedValue(new Error('the disk is full'))
  expect((await api.republish({})).unanswered).toEqual(['b'])
  expect(decisionOn('b')).toBeUndefined()
  await start('a')
  expect(decisionOn('a').action).toBe('republish')
})

test('a record stays until every member has answered and has no copy (DECISION-2)', async () => {
  const copies = { a: [copyOf(1, 3)], b: [copyOf(1, 3)], x: [] }
  const { api, down, passMinute, decisionOn } = await clusterOf(copies)
  down.add('b')
  await api.discard({})
  copies.a = []
  await passMinute()
  down.clear()
  await passMinute()
  expect(decisionOn('a').action).toBe('discard')
  copies.b = []
  await passMinute()
  expect(decisionOn('a')).toBeUndefined()
})

test("a mirror's copy is needed until the copy ahead of it is resolved, and takes over from a lost node (DECISION-3)", async () => {
  const copies = { a: [copyOf(1, 3)], b: [copyOf(1, 3)], x: [] }
  const { api, registries, down, passMinute } = await clusterOf(copies)
  const duty = async () => (await registries.get('b').dutyFor(copies.b[0])).kind
  await api.republish({})
  expect(await duty()).toBe('waiting')

  down.add('a')
  expect(await duty(), 'the node may only be restarting').toBe('waiting')
  await passMinute()
  expect(await duty()).toBe('own')

  down.clear()
  copies.a = []
  expect(await duty()).toBe('resolved')
})

test('a selection limits the command, and a dry run changes nothing', async () => {
  const others = [copyOf(1, 4, { id: '2', uid: 10, queue: 'r' }), copyOf(1, 5, { id: '3', uid: 11, vhost: 'v' })]
  const { api, listed } = await clusterOf({ a: [copyOf(1, 3), ...others] })
  expect((await api.discard({ vhost: '/' }, { isDryRun: true })).entries).toHaveLength(2)
  await api.discard({ vhost: '/', queue: 'q' })
  expect(await listed()).toEqual(['a: 4', 'a: 5'])
  expect(await listed({ vhost: 'v' })).toEqual(['a: 5'])
})

test('thousands of copies are listed and decided in pages', async () => {
  const many = Array.from({ length: 2_100 }, (_, at) => copyOf(1, 1, { id: `${at}`, uid: at, queue: `q${at}` }))
  const { api, listed } = await clusterOf({ a: many })
  expect((await api.discard({})).entries).toHaveLength(2_100)
  expect(await listed()).toEqual([])
})

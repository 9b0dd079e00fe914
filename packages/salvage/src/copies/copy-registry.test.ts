import { ManualTime, MemoryDisk } from '@warren/fakes'
import { fail, ok, SILENT_LOG } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { savedCopy } from '../../test-support/saved-copies.ts'
import { CopyRegistry } from './copy-registry.ts'
import { SavedMessages } from './saved-messages.ts'

const REPUBLISH = { action: 'republish', atMs: 1, nodes: ['a', 'b'] }
const DISCARD = { ...REPUBLISH, action: 'discard' }
const PRUNE_INTERVAL_MS = 60_000
const json = (value: unknown) => Buffer.from(JSON.stringify(value))

/** The registry of node b, which has `copies`. Node a gives `peer.answer`, and times out without one. */
async function open(copies = [savedCopy('b')]) {
  const time = new ManualTime()
  const peer = { answer: { copies: [] } as object | undefined }
  let handler: (from: string, payload: Uint8Array, done: unknown) => void
  const members = [{ id: 'a' }, { id: 'b' }]
  const metadata = {
    current: { allMembers: () => members, member: () => undefined },
    reachable: () => true,
    handle: (_name, given) => {
      handler = given
    },
    request: (node, _name, payload, done) => {
      if (node === 'b') handler('b', payload, done)
      else done(peer.answer === undefined ? fail({ kind: 'timeout' }) : ok(json(peer.answer)))
    },
  }
  const options = { disk: new MemoryDisk(), self: 'b', metadata, clock: time, timers: time, log: SILENT_LOG }
  const registry = await CopyRegistry.open(options)
  const source = { copies: () => copies, wake: vi.fn(), hasUnreadable: false }
  registry.add(source)
  registry.serve()

  const ask = (question: object) => new Promise((resolve) => handler('a', json(question), resolve))
  return { registry, api: new SavedMessages({ ...options, registry }), copies, source, peer, time, metadata, ask }
}

const settle = () => new Promise((resolve) => setImmediate(resolve))

test.each([
  { kind: 'other', after: '' },
  { kind: 'copies' },
  { kind: 'decide', decision: DISCARD },
  { kind: 'decide', ids: [], decision: { ...DISCARD, action: 'other' } },
  { kind: 'decide', ids: [], decision: { ...DISCARD, atMs: -1 } },
  { kind: 'decide', ids: [], decision: { ...DISCARD, nodes: 'a' } },
])('the malformed question %j is refused', async (question) => {
  const { ask } = await open()

  expect(await ask(question)).toMatchObject({ ok: false })
})

test.each([{}, { copies: [{}] }])('the malformed answer %j counts as no answer', async (answer) => {
  const { registry, peer } = await open()
  peer.answer = answer

  expect((await registry.gather({})).unanswered).toEqual(['a'])
})

test('an empty page ends the list of a node', async () => {
  const { registry, peer } = await open([])
  peer.answer = { copies: [], hasMore: true }

  expect(await registry.gather({})).toEqual({ copies: [], unanswered: [] })
})

test('large copies are sent in pages, each copy once', async () => {
  const { registry, ask } = await open(['3', '1', '2'].map((id) => savedCopy('b', { id, reason: 'x'.repeat(100_000) })))
  const pageAfter = async (after) => JSON.parse(Buffer.from((await ask({ kind: 'copies', after })).value).toString())

  expect((await pageAfter('')).hasMore).toBe(true)
  expect((await pageAfter('2')).hasMore).toBe(false)
  expect((await registry.gather({})).copies.map(({ id }) => id)).toEqual(['1', '2', '3'])
})

test('a stopped registry has written its decisions, has no timer, and neither asks nor answers', async () => {
  const { registry, time, ask } = await open()
  void registry.decideOn('b', ['file'], DISCARD)

  await registry.stop()

  expect(registry.decisionOn('file')).toEqual(DISCARD)
  expect(time.pendingTimers).toBe(0)
  expect(await ask({ kind: 'start' })).toMatchObject({ ok: false })
  expect((await registry.gather({})).unanswered).toEqual(['a', 'b'])
})

test.each([REPUBLISH, DISCARD])('a decision to republish does not replace the earlier %j', async (earlier) => {
  const { registry } = await open()
  await registry.decideOn('b', ['file'], earlier)

  await registry.decideOn('b', ['file'], { ...REPUBLISH, atMs: 2 })

  expect(registry.decisionOn('file')).toEqual(earlier)
})

describe('the record of a copy that is gone', () => {
  async function withRecord(decision: object) {
    const node = await open()
    await node.registry.decideOn('b', ['file'], decision)
    node.copies.pop()
    return node
  }

  test.each([
    ['republishing, with all files readable', REPUBLISH, false, [{ isResolved: true }]],
    ['republishing, with an unreadable file', REPUBLISH, true, []],
    ['discarding, with an unreadable file', DISCARD, true, [{ isResolved: true }]],
  ])('is reported only if the copy is known to be resolved: %s', async (_, decision, hasUnreadable, expected) => {
    const { registry, source } = await withRecord(decision)
    source.hasUnreadable = hasUnreadable

    expect(registry.ownCopies({})).toMatchObject(expected)
  })

  test('is removed once all members have reported no copy', async () => {
    const { registry, time } = await withRecord(DISCARD)

    time.advance(PRUNE_INTERVAL_MS)
    await settle()

    expect(registry.decisionOn('file')).toBeUndefined()
  })

  test('stays while a reachable member does not answer (DECISION-2)', async () => {
    const { registry, peer, time } = await withRecord(DISCARD)
    peer.answer = undefined

    time.advance(PRUNE_INTERVAL_MS)
    await settle()

    expect(registry.decisionOn('file')).toEqual(DISCARD)
  })

  test('stays if the node stops while it checks the other members', async () => {
    const { registry, time } = await withRecord(DISCARD)

    time.advance(PRUNE_INTERVAL_MS)
    await registry.stop()
    await settle()

    expect(registry.decisionOn('file')).toEqual(DISCARD)
    expect(time.pendingTimers).toBe(0)
  })
})

describe('the duty for a copy', () => {
  test.each([
    ['some of its messages', {}, savedCopy('a', { contents: { 0: [[1, 1]] } })],
    ['the messages of a file without listed contents', { contents: {} }, savedCopy('leader', { mayHaveMore: [] })],
  ])('is to wait while another node answers for %s', async (_, fields, other) => {
    const { registry, copies, peer } = await open([savedCopy('b', fields)])
    peer.answer = { copies: [other] }

    expect((await registry.dutyFor(copies[0])).kind).toBe('waiting')
  })

  test.each([
    ['the copy is discarded', {}, DISCARD, 'resolved'],
    ['republishing has started', { isStarted: true }, REPUBLISH, 'own'],
    ['this node led the queue', { lost: { leader: 'b', epoch: 1, epochs: [] } }, REPUBLISH, 'own'],
    ['that node has no decision', {}, { ...REPUBLISH, nodes: ['b'] }, 'own'],
  ])('does not depend on a node that does not answer if %s', async (_, fields, decision, kind) => {
    const { registry, copies, peer } = await open([savedCopy('b', fields)])
    await registry.decideOn('b', ['file'], decision)
    peer.answer = undefined

    expect((await registry.dutyFor(copies[0])).kind).toBe(kind)
  })

  test('is to wait again if a node with the same decision stops answering a second time', async () => {
    const { registry, copies, peer, time } = await open()
    await registry.decideOn('b', ['file'], REPUBLISH)

    for (const [answer, kind] of [
      [undefined, 'waiting'],
      [{ copies: [] }, 'own'],
      [undefined, 'waiting'],
    ]) {
      peer.answer = answer
      expect((await registry.dutyFor(copies[0])).kind).toBe(kind)
      time.advance(40_000) // Two such steps exceed the takeover wait of 60 s.
    }
  })
})

describe("the operator's view of the copies", () => {
  const fileOf = (uid: number, fields = {}) => savedCopy('b', { id: `${uid}`, uid, ...fields })

  test('only kept and unresolved messages count as waiting for an operator', async () => {
    const { api, registry } = await open([fileOf(1), fileOf(2), fileOf(3), fileOf(4, { state: 'waiting' })])

    await registry.decideOn('b', ['3'], DISCARD)

    expect(api.keptCount()).toBe(6)
  })

  test.each(['waiting', 'publishing'])(
    'the %s files of a queue are one entry that is being republished',
    async (state) => {
      const { api } = await open([1, 2].map((uid) => fileOf(uid, { state, published: uid })))

      const { entries, isRepublishing } = await api.list()

      expect(entries).toMatchObject([{ messages: 6, bytes: 60, published: 3 }])
      expect(isRepublishing).toBe(true)
    },
  )

  test('a copy without messages is listed only while it is compared, and gets no decision', async () => {
    const { api, registry } = await open([fileOf(1, { messages: 0, state: 'comparing' }), fileOf(2, { messages: 0 })])
    expect((await api.list()).entries).toMatchObject([{ state: 'comparing', bytes: 0 }])

    expect((await api.republish({})).isRepublishing).toBe(false)

    expect(registry.decisionOn('1')).toBeUndefined()
  })

  test('a decision does not report the messages that another node has already republished', async () => {
    const { api, peer } = await open([savedCopy('b', { state: 'comparing' })])
    peer.answer = { copies: [savedCopy('a', { isResolved: true, messages: 0 })] }

    expect((await api.discard({}, { isDryRun: true })).entries).toEqual([])
  })

  test.each(['republish', 'discard'])('a decision to %s wakes the source', async (action) => {
    const { api, source } = await open()

    const list = await api[action]({})

    expect(source.wake).toHaveBeenCalled()
    expect(list.isRepublishing).toBe(action === 'republish')
  })
})

test('a node without decisions sends no periodic question', async () => {
  const { metadata, time } = await open()
  const request = vi.spyOn(metadata, 'request')

  time.advance(PRUNE_INTERVAL_MS)

  expect(request).not.toHaveBeenCalled()
})

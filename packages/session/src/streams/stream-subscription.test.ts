import { chunkFirstOffset } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import { chunkOf, readerOf } from '../../test-support/scripted-chunks.ts'
import { openScripted, STREAM } from '../../test-support/scripted-node.ts'

const DELIVERY = 'chunk 5, committed 7'

/** A subscription with one credit, to a stream with chunks at the offsets 5 and 7. */
function start(group?: object) {
  const opened = openScripted(STREAM)
  const { node, queue, channel } = opened
  const reader = readerOf([chunkOf(5, ['a', 'b']), chunkOf(7)])
  Object.assign(queue, {
    value: 5,
    counts: { delivered: 0 },
    committed: { chunkOffset: 7, endOffset: 8 },
    openReader: () => reader,
  })
  const membership = { mayDeliver: true, leave: vi.fn() }
  node.context.streamGroups = { join: () => membership }

  const answers: (() => void)[] = []
  const sink = {
    deliver: (buffer, at, committed) =>
      node.effects.push(`chunk ${chunkFirstOffset(buffer, at)}, committed ${committed}`),
    activityChanged: (_isActive, answered) => answers.push(answered),
    ended: (reason) => node.effects.push(`ended: ${reason}`),
  }
  const created = vi.fn()
  channel.streams.subscribe(
    { id: 1, stream: 'q', from: { kind: 'first' }, credit: 1, properties: new Map(), group },
    sink,
    created,
  )
  const effects = node.run()
  return { ...opened, reader, membership, answers, effects, subscription: created.mock.calls[0][0] }
}

test('a chunk is delivered with the committed offset, and its messages are counted', () => {
  const { effects, subscription, queue, channel } = start()

  expect(effects).toContain(DELIVERY)
  expect(subscription.isActive).toBe(true)
  expect(subscription.facts()).toMatchObject({ consumed: 2, offset: 5, activity: 'up' })
  expect(queue.counts.delivered).toBe(2)
  expect(channel.facts().delivered).toBe(2)
})

test('closing the channel closes the reader and stops watching for deletions', () => {
  const { node, channel, reader } = start()
  expect(node.streamListeners.size).toBe(1)

  channel.abort()

  expect(reader.isClosed).toBe(true)
  expect(node.streamListeners.size).toBe(0)
})

test('a subscription ends when its reader reports the deletion of the stream', () => {
  const { node, subscription } = start()

  subscription.deleted()

  expect(node.run()).toEqual(['ended: deleted'])
})

test('a subscription ends when its read permission is revoked', () => {
  const { node, client } = start()

  node.service.permit('guest', { read: '' })
  client.connection.recheckPermissions()

  expect(node.run()).toEqual(['ended: accessRefused'])
})

describe('a member of a group', () => {
  function activated() {
    const started = start({ name: 'g' })
    started.subscription.activate()
    return { ...started, answer: started.answers[0] }
  }

  test('it receives chunks only until its deactivation', () => {
    const { node, subscription, answer } = activated()
    answer()
    expect(node.run()).toContain(DELIVERY)
    expect(subscription.facts().activity).toBe('single_active')

    subscription.deactivate(() => {})
    subscription.addCredit(1)

    expect(node.run()).toEqual([])
    expect(subscription.facts()).toMatchObject({ activity: 'waiting', offsetLag: 0 })
  })

  test('it waits while its group does not allow deliveries', () => {
    const { node, subscription, membership, answer } = activated()
    membership.mayDeliver = false
    answer()
    expect(node.run()).not.toContain(DELIVERY)

    membership.mayDeliver = true
    subscription.resume()
    expect(node.run()).toEqual([DELIVERY])
  })

  test('an answer that follows the deactivation is ignored', () => {
    const { node, subscription, answer } = activated()

    subscription.deactivate(() => {})
    answer()

    expect(node.run()).toEqual([])
  })

  test('a member that closes while its offset is resolved leaves the group and receives nothing', () => {
    const { node, subscription, membership, answer } = activated()
    answer()

    subscription.close()

    expect(node.run()).not.toContain(DELIVERY)
    expect(membership.leave).toHaveBeenCalled()
  })

  test.each([
    ['deleted', true],
    ['unavailable', false],
  ])('it ends as %s if its offset cannot be resolved', (reason, isDeleted) => {
    const { node, queue, answer } = activated()
    Object.assign(queue, { isDeleted, error: { kind: 'timeout' } })

    answer()

    expect(node.run().at(-1)).toBe(`ended: ${reason}`)
  })
})

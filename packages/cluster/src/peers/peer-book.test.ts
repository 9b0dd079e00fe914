import { expect, test } from 'vitest'
import { peerOf, ScriptedNode } from '../../test-support/scripted-node.ts'
import { PeerBook } from './peer-book.ts'

/** The book of `a`, whose stored contact `x` is not a member. */
function booked() {
  const node = new ScriptedNode()
  const book = new PeerBook('a', [peerOf('b'), peerOf('x')])
  const update = (nowMs) => book.update(node.metadata, nowMs)
  update(0)
  return { node, book, update }
}

test('stored contacts expire a minute after the replica has caught up, and later ones a minute after they were learned', () => {
  const { book, update } = booked()
  expect(update(100_000)).toBeUndefined()

  book.settled(100_000)
  book.learned([peerOf('y')], 110_000)
  expect(update(159_999)).toEqual({ added: ['y'], removed: [] })
  expect(update(160_000)).toEqual({ added: [], removed: ['x'] })
  expect(update(170_000)).toEqual({ added: [], removed: ['y'] })
})

test('a removed member is no contact, and cannot be connected', () => {
  const { node, book, update } = booked()
  book.connected('b')
  node.set({ members: { b: null } })
  expect(update(1).removed).toEqual(['b'])

  book.connected('b')
  expect(book.isConnected('b')).toBe(false)
})

test('a removed node has no peers from then on', () => {
  const { node, book, update } = booked()
  node.set({ members: { a: null } })
  update(1)
  update(2)

  expect(book.peers.size).toBe(0)
})

test.each([
  ['a', 'a', false],
  ['b', 'b', false],
  ['b', 'moved', true],
  ['y', 'y', true],
])('a heartbeat of %s from the host %s changes the peers: %s', (id, host, expected) => {
  expect(booked().book.recordHeartbeat({ ...peerOf(id), host }, 0)).toBe(expected)
})

test('a new address in the metadata replaces that of a heartbeat, and ends the connection', () => {
  const { node, book, update } = booked()
  book.connected('b')
  book.recordHeartbeat(peerOf('b'), 0)
  node.set({ members: { b: { host: 'moved' } } })
  update(1)

  expect(book.peers.get('b').host).toBe('moved')
  expect(book.isConnected('b')).toBe(false)
})

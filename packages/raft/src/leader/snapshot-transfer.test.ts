import { expect, test } from 'vitest'
import { membersOf, NO_DATA, SingleServer } from '../../test-support/single-server.ts'

/** The log is compacted up to 4, and `c` waits for a snapshot of four pieces, two of which may be in flight. */
function transferring() {
  const server = SingleServer.leader(
    { configuration: membersOf('abc', 'd'), limits: { snapshotPieceBytes: 1, snapshotPiecesInFlightMax: 2 } },
    'b',
  )
  const { node } = server
  node.compact(4)
  server.receive('appendEntriesReply', { from: 'c', matchIndex: 2 })
  server.receive('heartbeatReply', { from: 'c' })

  const supply = (index = 4) => {
    node.supplySnapshot({ index, term: 3, configuration: node.configuration, state: new Uint8Array(4) })
    return server.work()
  }
  const reply = (fields) =>
    server.receive('installSnapshotReply', { from: 'c', snapshotIndex: 4, installed: false, ...fields })
  const tick = (count) => {
    for (let i = 0; i < count; i += 1) {
      server.step('heartbeatReply')
      node.tick()
    }
    return server.work()
  }
  return { server, node, supply, reply, tick }
}

function offsets(output, to = 'c') {
  return output.sent('installSnapshot', to).map(({ offset }) => offset)
}

test('a snapshot from before the compaction is not sent, and the host is asked again', () => {
  const { supply, tick } = transferring()

  expect(offsets(supply(3))).toEqual([])
  expect(tick(5).snapshotNeeded).toBe(true)
})

test.each([
  [1, []],
  [0, [0, 1]],
])('if a peer acknowledges %i bytes in half an election timeout, the pieces %j are resent', (receivedBytes, resent) => {
  const { supply, reply, tick } = transferring()
  supply()
  tick(4)
  reply({ receivedBytes })

  expect(offsets(tick(1))).toEqual(resent)
})

test('a peer that has restarted receives the snapshot from the beginning', () => {
  const { supply, reply } = transferring()
  supply()

  expect(offsets(reply({ receivedBytes: 2 }))).toEqual([2, 3])
  expect(offsets(reply({ receivedBytes: 0 }))).toEqual([0, 1])
})

test.each([
  ['installSnapshotReply', { snapshotIndex: 2, installed: true, receivedBytes: 2 }],
  ['heartbeatReply', { lastIndex: 0 }],
  ['appendEntriesReply', { accepted: false, rejectedIndex: 3, hintIndex: 0, hintTerm: 0 }],
])('a %s with %j does not disturb the transfer', (kind, fields) => {
  const { server, supply, reply } = transferring()
  supply()

  expect(server.receive(kind, { from: 'c', ...fields }).messages).toEqual([])
  expect(offsets(reply({ receivedBytes: 1 }))).toEqual([2])
})

test('a transfer is abandoned four election timeouts after it began to send, and its snapshot is released', () => {
  const { server, node, supply, tick } = transferring()
  tick(7)
  supply()
  tick(39)
  expect(node.progress('c').state).toBe('snapshot')

  tick(1)
  expect(server.receive('heartbeatReply', { from: 'c' }).snapshotNeeded).toBe(true)
})

test('a second peer shares the snapshot that is being sent', () => {
  const { server, supply } = transferring()
  supply()

  expect(offsets(server.receive('heartbeatReply', { from: 'd' }), 'd')).toEqual([0, 1])
  expect(server.tick(5).snapshotNeeded).toBe(false)
})

test('after a further compaction, only a new transfer gets a new snapshot', () => {
  const { server, node, supply, reply } = transferring()
  supply()
  node.propose(NO_DATA)
  server.work()
  server.receive('appendEntriesReply', { matchIndex: 5 })
  node.compact(5)
  expect(server.receive('heartbeatReply', { from: 'd' }).snapshotNeeded).toBe(true)

  supply(5)
  expect(reply({ receivedBytes: 1 }).messages).toMatchObject([{ snapshotIndex: 4 }])
})

test('a leadership transfer continues when its target has installed the snapshot', () => {
  const { node, supply, reply } = transferring()
  supply()
  node.transferLeadership('c')

  expect(reply({ installed: true }).sent('timeoutNow', 'c')).toHaveLength(1)
})

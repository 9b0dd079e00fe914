import { expect, test } from 'vitest'
import { SnapshotReceiver } from './snapshot-receiver.ts'

const FIRST = {
  from: 'b',
  term: 2,
  snapshotIndex: 9,
  snapshotTerm: 1,
  totalBytes: 3,
  offset: 0,
  piece: Uint8Array.of(1),
  done: false,
}
const LAST = { ...FIRST, offset: 1, piece: Uint8Array.of(2, 3), done: true }

function receiving() {
  const receiver = new SnapshotReceiver()
  receiver.receive(FIRST)
  return receiver
}

test.each([{ from: 'c' }, { term: 3 }, { snapshotIndex: 10 }, { snapshotTerm: 2 }, { totalBytes: 4 }])(
  'a piece with %j restarts the reassembly',
  (difference) => {
    const receiver = receiving()

    expect(receiver.receive({ ...LAST, ...difference })).toBeUndefined()
    expect(receiver.receivedBytes).toBe(0)
  },
)

test.each([
  ['too long', { piece: new Uint8Array(3) }],
  ['too short', { piece: new Uint8Array(1) }],
  ['not marked', { done: false }],
])('a last piece that is %s completes no snapshot', (_, fault) => {
  expect(receiving().receive({ ...LAST, ...fault })).toBeUndefined()
})

test('a further transfer begins at zero, and leaves the completed snapshot intact', () => {
  const receiver = receiving()
  const { state } = receiver.receive(LAST)
  receiver.receive({ ...FIRST, piece: Uint8Array.of(7) })

  expect([...state]).toEqual([1, 2, 3])
  expect(receiver.receivedBytes).toBe(1)
})

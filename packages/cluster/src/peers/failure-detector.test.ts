import type { NodeId } from '@warren/kernel'
import { expect, test } from 'vitest'
import { FailureDetector } from './failure-detector.ts'

const hare = 'hare' as NodeId

function watching(): FailureDetector {
  const detector = new FailureDetector({ timeoutMs: () => 100 })
  detector.step({ kind: 'watch', node: hare }, 0)
  return detector
}

/** Ticks often enough not to look like a suspended process. */
function tickUntil(detector: FailureDetector, fromMs: number, toMs: number) {
  const effects = []
  for (let nowMs = fromMs; nowMs <= toMs; nowMs += 10) effects.push(...detector.step({ kind: 'tick' }, nowMs))
  return effects
}

test('a peer that is never heard is suspected after the grace time', () => {
  const detector = watching()
  expect(tickUntil(detector, 0, 100)).toEqual([])
  expect(tickUntil(detector, 110, 110)).toEqual([{ kind: 'peerSuspected', node: hare, silentMs: 110 }])
  expect(detector.isSuspected(hare)).toBe(true)
})

test.each([
  ['it has arrived', { kind: 'heartbeat', from: hare, incarnation: 1 }, 10],
  ['the peer has refused a connection', { kind: 'refused', node: hare }, 10],
  ['it is overdue', { kind: 'tick' }, 110],
])('the first heartbeat of a peer is awaited until %s', (_, input, nowMs) => {
  const detector = watching()
  tickUntil(detector, 0, nowMs - 10)
  expect(detector.awaitsFirstHeartbeat(hare)).toBe(true)

  detector.step(input, nowMs)

  expect(detector.awaitsFirstHeartbeat(hare)).toBe(false)
})

test('a silent peer is suspected once, and up again with its next heartbeat', () => {
  const detector = watching()
  expect(detector.step({ kind: 'heartbeat', from: hare, incarnation: 2 }, 10)).toEqual([
    { kind: 'peerUp', node: hare, incarnation: 2 },
  ])
  expect(detector.step({ kind: 'heartbeat', from: hare, incarnation: 2 }, 20)).toEqual([])
  expect(tickUntil(detector, 20, 300)).toHaveLength(1)
  expect(detector.step({ kind: 'heartbeat', from: hare, incarnation: 2 }, 310)).toHaveLength(1)
  expect(detector.isUp(hare)).toBe(true)
})

test('a heartbeat from before the restart does not clear a suspicion', () => {
  const detector = watching()
  detector.step({ kind: 'heartbeat', from: hare, incarnation: 2 }, 0)
  tickUntil(detector, 0, 110)
  expect(detector.step({ kind: 'heartbeat', from: hare, incarnation: 1 }, 112)).toEqual([])
  expect(detector.isSuspected(hare)).toBe(true)
})

test('a newer incarnation is news although the peer was never missed', () => {
  const detector = watching()
  detector.step({ kind: 'heartbeat', from: hare, incarnation: 1 }, 0)
  expect(detector.step({ kind: 'heartbeat', from: hare, incarnation: 2 }, 10)).toEqual([
    { kind: 'peerUp', node: hare, incarnation: 2 },
  ])
  expect(detector.incarnation(hare)).toBe(2)
})

test('a stream that closed and is refused again is suspected at once', () => {
  const detector = watching()
  detector.step({ kind: 'heartbeat', from: hare, incarnation: 1 }, 0)
  detector.step({ kind: 'connected', node: hare }, 0)
  detector.step({ kind: 'closed', node: hare }, 5)
  expect(detector.step({ kind: 'refused', node: hare }, 6)).toEqual([
    { kind: 'peerSuspected', node: hare, silentMs: 6 },
  ])
})

test('a peer that is back since, and has not reached this node yet, is not gone for certain', () => {
  const detector = watching()
  detector.step({ kind: 'heartbeat', from: hare, incarnation: 1 }, 0)
  detector.step({ kind: 'closed', node: hare }, 5)
  detector.step({ kind: 'refused', node: hare }, 6)
  expect([detector.isGone(hare, 1), detector.isGone(hare, 2)]).toEqual([true, false])
})

test('a refused first dial alone is no reason: the peer may be heard on its own stream', () => {
  const detector = watching()
  detector.step({ kind: 'heartbeat', from: hare, incarnation: 1 }, 0)
  expect(detector.step({ kind: 'refused', node: hare }, 6)).toEqual([])
})

test('a stream that closed and is open again is forgotten', () => {
  const detector = watching()
  detector.step({ kind: 'closed', node: hare }, 5)
  detector.step({ kind: 'connected', node: hare }, 6)
  expect(detector.step({ kind: 'refused', node: hare }, 7)).toEqual([])
})

test('time that we slept through ourselves is not held against the peers', () => {
  const detector = watching()
  detector.step({ kind: 'heartbeat', from: hare, incarnation: 1 }, 0)
  tickUntil(detector, 0, 50)
  expect(detector.step({ kind: 'tick' }, 5000)).toEqual([])
  expect(tickUntil(detector, 5010, 5050)).toEqual([])
  expect(tickUntil(detector, 5060, 5110)).toHaveLength(1)
})

test('strangers are not heard', () => {
  const detector = watching()
  const lynx = 'lynx' as NodeId
  expect(detector.step({ kind: 'heartbeat', from: lynx, incarnation: 1 }, 0)).toEqual([])
  detector.step({ kind: 'forget', node: hare }, 0)
  expect(detector.step({ kind: 'heartbeat', from: hare, incarnation: 1 }, 1)).toEqual([])
  expect(detector.isUp(hare)).toBe(false)
})

test("this node's short stalls do not count as a peer's silence, up to a second timeout", () => {
  const detector = new FailureDetector({ timeoutMs: () => 100, tickMs: 5 })
  detector.step({ kind: 'watch', node: hare }, 0)
  for (let nowMs = 0; nowMs <= 200; nowMs += 40) expect(detector.step({ kind: 'tick' }, nowMs)).toEqual([])
  expect(detector.step({ kind: 'tick' }, 240)).toEqual([{ kind: 'peerSuspected', node: hare, silentMs: 240 }])

  detector.step({ kind: 'heartbeat', from: hare, incarnation: 1 }, 240)
  expect(tickUntil(detector, 250, 350), 'stalls before the last heartbeat excuse nothing').toHaveLength(1)
})

/** The peer has had its last heartbeat at time 0, and has stalled since. */
function stalledInGroup() {
  const cluster = { isOneGroup: true }
  const detector = new FailureDetector({ timeoutMs: () => 100, isOneGroup: () => cluster.isOneGroup })
  detector.step({ kind: 'watch', node: hare }, 0)
  detector.step({ kind: 'heartbeat', from: hare, incarnation: 1 }, 0)
  expect(tickUntil(detector, 0, 500)).toEqual([{ kind: 'peerStalled', node: hare, silentMs: 110 }])
  return { cluster, detector }
}

test('a supervised peer stays up without heartbeats (SUPERVISED-1)', () => {
  const { detector } = stalledInGroup()
  expect(detector.isUp(hare)).toBe(true)
  expect(detector.isStalled(hare)).toBe(true)

  const heartbeat = { kind: 'heartbeat', from: hare, incarnation: 1 } as const
  expect(detector.step(heartbeat, 510)).toEqual([{ kind: 'peerContinued', node: hare }])
  expect(detector.isStalled(hare)).toBe(false)
})

test.each(['another machine joins', 'its stream closes'])(
  'a stalled peer is suspected once %s (SUPERVISED-2)',
  (event) => {
    const { cluster, detector } = stalledInGroup()
    if (event === 'another machine joins') cluster.isOneGroup = false
    else detector.step({ kind: 'closed', node: hare }, 500)
    expect(tickUntil(detector, 510, 510)).toEqual([{ kind: 'peerSuspected', node: hare, silentMs: 510 }])
  },
)

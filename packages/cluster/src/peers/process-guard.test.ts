import { SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { BRIEF_CONNECT_MS, ProcessGuard } from './process-guard.ts'

const FIRST = { id: 'b', name: 'rabbit@b', incarnation: 1, process: 'first', clusterPort: 1 }
const SECOND = { ...FIRST, incarnation: 2, process: 'second' }
const answered = (peer) => ({ kind: 'answered', peer })
const ABSENT = { kind: 'absent' }
const STALLED = { kind: 'stalled' }

function open({ isConnected = false, hasMet = true, first = FIRST } = {}) {
  const time = { ms: 0 }
  const ports = {
    clock: { nowMs: () => time.ms, wallMs: () => time.ms },
    log: SILENT_LOG,
    probe: vi.fn(),
    self: () => ({ id: 'a', name: 'rabbit@a', incarnation: 1, process: 'own', clusterPort: 1 }),
    addressOf: () => ({ host: 'b', clusterPort: 1 }),
    isConnected: () => isConnected,
    disconnect: vi.fn(),
  }
  const guard = new ProcessGuard(ports)
  const admit = (peer, result, source = '10.0.0.9', isWaiting = true) => {
    let verdict = 'none'
    ports.probe.mockClear()
    guard.admit({ peer, source, isWaiting: () => isWaiting }, (refusal) => {
      verdict = refusal === undefined ? 'accept' : refusal.isCertain ? 'copy' : 'wait'
    })
    ports.probe.mock.lastCall?.[2](result)
    return verdict
  }
  if (hasMet) admit(first, answered(first), '10.0.0.2')
  return { guard, admit, ports, time }
}

test.each([
  ['DUPLICATE-1: the original is connected', { isConnected: true }, answered(FIRST), 'copy'],
  ['DUPLICATE-1: the original has stopped its application', {}, answered(FIRST), 'copy'],
  ['DUPLICATE-1: this node has just started', { hasMet: false }, answered(FIRST), 'copy'],
  ['DUPLICATE-2: the original is frozen', {}, STALLED, 'wait'],
  ["DUPLICATE-2: the original's machine has just been paused", { isConnected: true }, ABSENT, 'wait'],
  ['DUPLICATE-2: the host name has moved to the copy', { isConnected: true }, answered(SECOND), 'wait'],
  ['DUPLICATE-3: a pod has restarted with another IP address', {}, answered(SECOND), 'accept'],
  ['DUPLICATE-3: the member has moved', {}, ABSENT, 'accept'],
])('%s', (_, state, result, verdict) => {
  const { admit, ports } = open(state)
  expect(admit(SECOND, result)).toBe(verdict)
  expect(ports.disconnect).toHaveBeenCalledTimes(verdict === 'accept' ? 1 : 0)
})

test('a rebooted machine does not wait for its old streams to time out', () => {
  expect(open({ isConnected: true }).admit(SECOND, answered(SECOND), '10.0.0.2')).toBe('accept')
})

test("a known process, and a node of this node's group, need no probe", () => {
  const { admit, ports } = open()
  for (const peer of [
    { ...FIRST, incarnation: 2 },
    { ...FIRST, process: 'own' },
  ]) {
    expect(admit(peer)).toBe('accept')
    expect(ports.probe).not.toHaveBeenCalled()
  }
})

test('a copy of this node itself is refused', () => {
  expect(open().admit({ ...SECOND, id: 'a' })).toBe('copy')
})

test('no lane is dialled to a second process while the first is connected', () => {
  expect(open({ isConnected: true }).guard.admitDialled(SECOND)).toBe('wait')
  expect(open().guard.admitDialled(SECOND)).toBe('accept')
})

test('a silent program on the port of a process that has exited delays nothing', () => {
  const { guard, admit, ports } = open()
  guard.dialFailed('b', 'exited')
  guard.dialFailed('b', 'failed')
  expect(admit(SECOND, STALLED)).toBe('accept')
  expect(ports.probe.mock.lastCall[1]).toBe(BRIEF_CONNECT_MS)
})

test.each([
  [true, 'wait', 1],
  [false, 'accept', 0],
])('a silent port blocks for long only if the process is known (%s)', (hasMet, verdict, reports) => {
  const { guard, admit, time } = open({ hasMet })
  expect(admit(SECOND, STALLED)).toBe('wait')
  expect(guard.duplicates()).toEqual([])
  time.ms += 600_000
  expect(admit(SECOND, STALLED)).toBe(verdict)
  expect(guard.duplicates()).toHaveLength(reports)
})

test('a refusal is reported with both addresses for an hour, unless the caller had already exited', () => {
  const { guard, admit, time } = open()
  const copy = { ...SECOND, name: 'rabbit@staging' }
  expect(admit(copy, answered(FIRST), '10.0.0.9', false)).toBe('none')
  expect(guard.duplicates()).toEqual([])
  admit(copy, answered(FIRST))
  expect(guard.duplicates()).toMatchObject([{ address: 'b:1', copyAddress: 'staging:1 (from 10.0.0.9)' }])
  time.ms += 3_600_000
  expect(guard.duplicates()).toEqual([])
})

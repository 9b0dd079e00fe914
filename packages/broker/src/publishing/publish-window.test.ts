import { MessageRef } from '@warren/kernel'
import { FlowGate } from '@warren/resources'
import { expect, test } from 'vitest'
import { PublishWindow } from './publish-window.ts'

/** A window of three publishes and 100 bytes. Its publishes are numbered from 1. */
function open() {
  const events: string[] = []
  const window = new PublishWindow<string>({
    publishesMax: 3,
    bytesMax: 100,
    onRefusal: (name) => events.push(`${name} refused`),
    onOutcome: (name, isSafe) => events.push(`${name} ${isSafe ? 'safe' : 'failed'}`),
    onCapacity: () => events.push('capacity'),
  })
  const send = (name: string, { parts = 1, bytes = 10, gate = new FlowGate() } = {}): void =>
    window.send(name, bytes, new MessageRef(), (_, tracker, seqNo) => {
      tracker?.expect(seqNo, parts)
      return gate
    })
  return { window, events, send }
}

test('a publish has its outcome with its last part, and fails if any part has failed', () => {
  const { window, events, send } = open()
  send('a', { parts: 2 })
  send('b', { parts: 2 })
  window.partDone(1)
  window.partFailed(2, { cause: 'leaderUnreachable' })
  expect([events, window.items()]).toEqual([['b refused'], ['a', 'b']])
  window.partDone(2)
  window.partDone(1)
  expect([events, window.size]).toEqual([['b refused', 'b failed', 'a safe'], 0])
})

test('a publish without parts is safe at once, and repeated or unknown answers change nothing', () => {
  const { window, events, send } = open()
  send('a', { parts: 0 })
  window.partFailed(1, { cause: 'leaderUnreachable' })
  window.expect(1, 1)
  window.partDone(50)
  expect([events, window.size]).toEqual([['a safe'], 0])
})

test('sent and reserved messages fill the window, and capacity is reported once', () => {
  const { window, events, send } = open()
  send('a')
  send('b')
  window.reserve(10)
  expect(window.hasCapacity()).toBe(false)
  window.partDone(1)
  window.partDone(2)
  expect(events).toEqual(['a safe', 'capacity', 'b safe'])
})

test('a message above the byte limit waits until the window is empty', () => {
  const { window, events, send } = open()
  send('a')
  send('b')
  expect([80, 81, 500].map((bytes) => window.hasCapacity(bytes))).toEqual([true, false, false])
  window.partDone(1)
  window.partDone(2)
  expect(events).toEqual(['a safe', 'b safe', 'capacity'])
})

test('a shut gate takes the capacity away until it opens', () => {
  const { window, events, send } = open()
  const gate = new FlowGate()
  gate.shut()
  send('a', { parts: 0, gate })
  expect(window.hasCapacity()).toBe(false)
  gate.open()
  expect(events).toEqual(['a safe', 'capacity'])
})

test('outcomes are reported after the end, but not after the window is abandoned', () => {
  const { window, events, send } = open()
  send('a')
  send('b')
  window.end()
  window.partDone(1)
  window.abandon()
  window.partDone(2)
  expect(events).toEqual(['a safe'])
})

test('exempt publishes take no capacity, and their outcomes free none', () => {
  const { window, send } = open()
  send('a', { bytes: 40 })
  window.exemptUnconfirmed()
  send('b', { bytes: 40 })
  window.exemptUnconfirmed()
  send('c')
  expect(window.hasCapacity(90)).toBe(true)

  window.partDone(1)
  window.partDone(2)

  expect(window.hasCapacity(90)).toBe(true)
  expect(window.hasCapacity(91)).toBe(false)
})

test.each([
  ['unconfirmed', 1, true],
  ['confirmed', 0, false],
])('an exemption after a publish that is %s (%i parts) lifts its gate: %s', (_, parts, isLifted) => {
  const { window, send } = open()
  const gate = new FlowGate()
  gate.shut()
  send('a', { parts, gate })

  window.exemptUnconfirmed()

  expect(window.hasCapacity()).toBe(isLifted)
})

test('a confirm and the end of a reservation return their capacity', () => {
  const { window, send } = open()
  send('a')
  send('b')
  const release = window.reserve(10)

  window.partDone(1)
  release()

  expect(window.size).toBe(1)
  expect(window.hasCapacity(90)).toBe(true)
})

import { FRAME_BODY, FrameScanner } from '@warren/codec'
import { expect, test } from 'vitest'
import { ScriptedNode } from '../../../session/test-support/scripted-node.ts'
import { rawFrame } from '../../test-support/scripted-connection.ts'
import { Backlog } from './backlog.ts'

const FRAME_BYTES = 9

/** A backlog with a frame for each of the channels 1 and 2. */
function start() {
  const backlog = new Backlog(4_096, new ScriptedNode().memory.open())
  const append = (channel: number) => {
    const scanner = new FrameScanner(4_096)
    scanner.feed(rawFrame(FRAME_BODY, channel, [0]), FRAME_BYTES)
    scanner.next()
    backlog.append(scanner)
  }
  append(1)
  append(2)
  return { backlog, append }
}

test('frames that are appended while others are read follow them', () => {
  const { backlog, append } = start()
  backlog.next()
  expect(backlog.isEmpty).toBe(false)

  append(3)
  append(4)

  expect(backlog.bytes).toBe(4 * FRAME_BYTES)
  expect(Array.from({ length: 4 }, () => backlog.next()?.channel)).toEqual([2, 3, 4, undefined])
})

test('a cleared backlog is empty', () => {
  const { backlog } = start()

  backlog.clear()

  expect(backlog.isEmpty).toBe(true)
})

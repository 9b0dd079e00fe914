import { writeMessage } from '@warren/fakes'
import { describe, expect, test, vi } from 'vitest'
import { append, flush, maintain, openTestLog, QUEUE } from '../../test-support/messages/test-log.ts'

const CONTENT = Buffer.alloc(86)
const RECORD_BYTES = 100

async function restart(log, disk) {
  await log.close()
  return openTestLog(disk)
}

describe('usage', () => {
  test('the usage of a queue is its recovered messages in all segments, and each later change', async () => {
    const first = await openTestLog(undefined, { segmentBytes: 1024 })
    for (let index = 1; index <= 5; index += 1) writeMessage(first.log, CONTENT, [[QUEUE, index]])
    const { log, recovered } = await restart(first.log, first.disk)
    const usage = { add: vi.fn() }

    log.releaseFrom(QUEUE, recovered.get(QUEUE).positions[0])
    log.reportUsageTo(usage)
    log.countFor(8, 50)

    expect(usage.add.mock.calls).toEqual([
      [QUEUE, 4 * RECORD_BYTES, 4],
      [8, 50, 1],
    ])
  })

  test('a recovered message has one reference for each of its queues', async () => {
    const first = await openTestLog()
    writeMessage(first.log, CONTENT, [
      [7, 1],
      [8, 1],
      [9, 1],
    ])
    const { log, recovered } = await restart(first.log, first.disk)

    for (const uid of [7, 8, 9]) {
      expect(log.liveMessages).toBe(1)
      expect([...recovered.get(uid).bodies]).toEqual([CONTENT.length])
      log.release(recovered.get(uid).positions[0])
    }

    expect(log.liveMessages).toBe(0)
  })

  test.each([true, false])('the head of a message records whether it is numbered: %s', async (isNumbered) => {
    const { log } = await openTestLog()

    const { position } = writeMessage(log, CONTENT, [], isNumbered)
    log.readHead(position)

    expect(log.head.arrivalMs).toBe(1)
    expect(log.isNumbered(position)).toBe(isNumbered)
  })
})

describe('added targets', () => {
  test('a target that the message already has appends nothing', async () => {
    const { log } = await openTestLog()
    const { position } = writeMessage(log, CONTENT, [
      [7, 1],
      [8, 1],
    ])

    expect(log.addTarget(position, 8, 1, 1)).toBe(true)
    expect(log.appendedSequence).toBe(1)
  })

  test.each([
    [[], true],
    [[[7, 1]], false],
  ])(
    'while compaction is paused, a message with the targets %j can get another: %s (COMPACT-6)',
    async (targets, expected) => {
      const { log } = await openTestLog()
      const { position } = writeMessage(log, CONTENT, targets)

      log.pauseCompaction()

      expect(log.addTarget(position, 8, 1, 1)).toBe(expected)
    },
  )

  test('indexes up to the highest added one may need a settle, until the queue is released', async () => {
    const { log } = await openTestLog()

    for (const index of [5, 3]) log.addTarget(writeMessage(log, CONTENT, []).position, QUEUE, 1, index)
    expect([4, 5, 6].map((index) => log.mayHaveAdded(QUEUE, index))).toEqual([true, true, false])

    log.releaseQueue(QUEUE)
    expect(log.mayHaveAdded(QUEUE, 5)).toBe(false)
  })

  test('both queues recover a message with an added target', async () => {
    const { log, disk } = await openTestLog()

    log.addTarget(append(log, 1), 8, 1, 4)

    const { recovered } = await restart(log, disk)
    expect([...recovered].map(([uid, { indexes }]) => `${uid}: ${indexes}`)).toEqual(['7: 1', '8: 4'])
  })

  test('a large message takes its memory once after it has got a target', async () => {
    const { log } = await openTestLog()

    log.addTarget(writeMessage(log, Buffer.alloc(3000), []).position, QUEUE, 1, 1)

    expect(log.contentBytes).toBe(log.liveBytes)
  })

  test('the indexes of original and added targets outlive their segment (LOG-6)', async () => {
    const { log, disk } = await openTestLog()
    const position = append(log, 3)
    log.addTarget(position, 8, 2, 4)

    log.release(position)
    append(log, 1, 7500, 9)
    await maintain(log, 3)

    const { recovered } = await restart(log, disk)
    expect(recovered.get(7)).toMatchObject({ lastIndex: 3, lastEpoch: 1 })
    expect(recovered.get(8)).toMatchObject({ lastIndex: 4, lastEpoch: 2 })
    expect([...recovered.keys()], 'the log itself is no queue').toEqual([7, 8, 9])
  })
})

test('a group that exceeds its segment becomes durable atomically', async () => {
  const { log } = await openTestLog()
  log.onDurable = vi.fn()

  log.beginGroup()
  for (const index of [1, 2]) append(log, index, 5000)
  log.endGroup()
  await flush(log)

  expect(log.onDurable.mock.calls).toEqual([[2]])
})

test('a large message that is received into a buffer of the log stays in that memory', async () => {
  const { log } = await openTestLog()
  const source = log.buffers.takeAdoptable(5000)

  log.beginMessage(false, 0, 5014, false, source, source.length)

  expect(log.recordBuffer.buffer === source.buffer).toBe(true)
})

import { promisesSettled } from '@warren/fakes'
import { SILENT_LOG, UnreadableError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { scriptedDependencies } from '../../test-support/scripted-dependencies.ts'
import { LagWriter, readStoredLag } from './lag-file.ts'

const lagAt = (confirmedBeforeMs) => ({ assignedAt: 1, confirmedBeforeMs, localWallMs: 1 })
const fileOf = (fields) => Buffer.from(JSON.stringify({ version: 1, ...lagAt(1), ...fields }))

test.each([
  ['is missing', 0, async () => undefined],
  ['has another version', 1, async () => fileOf({ version: 2 })],
  ['lacks a field', 1, async () => fileOf({ localWallMs: undefined })],
  ['is unreadable', 1, () => Promise.reject(new UnreadableError('bad sector'))],
])('a lag file that %s counts as none, with %i warnings', async (_, warnings, readFile) => {
  const { log } = scriptedDependencies()

  expect(await readStoredLag({ readFile }, log)).toBeUndefined()
  expect(log.warn).toHaveBeenCalledTimes(warnings)
})

test('any other read error is passed on', async () => {
  await expect(readStoredLag({ readFile: () => Promise.reject(new Error('denied')) }, SILENT_LOG)).rejects.toThrow(
    'denied',
  )
})

function writing() {
  const dependencies = scriptedDependencies()
  const writes = []
  const replaceFile = (_name, bytes) =>
    new Promise((resolve, reject) => writes.push({ ...JSON.parse(bytes), resolve, reject }))
  return { ...dependencies, writes, writer: new LagWriter({ replaceFile }, dependencies) }
}

test('only the latest lag is written after the interval, and then the writer is idle', async () => {
  const { writer, writes, time } = writing()
  for (const ms of [1, 2, 3]) writer.store(lagAt(ms))
  for (const position of [0, 1]) {
    writes[position].resolve()
    await time.nextTimer()
  }

  expect(writes).toMatchObject([lagAt(1), lagAt(3)])
  expect(time.pendingTimers).toBe(0)
})

test('a stop writes the latest lag after the pending write', async () => {
  const { writer, writes, time } = writing()
  for (const ms of [1, 2]) writer.store(lagAt(ms))
  const stopped = writer.stop()
  expect(writes).toHaveLength(1)

  writes[0].resolve()
  await promisesSettled()
  writes[1].resolve()
  await stopped
  expect(writes).toMatchObject([lagAt(1), lagAt(2)])
  expect(time.pendingTimers).toBe(0)
})

test('a stopped writer writes nothing', async () => {
  const { writer, writes } = writing()
  void writer.stop()
  await promisesSettled()
  writer.store(lagAt(1))

  expect(writes).toEqual([])
})

test('each series of failed writes is logged once', async () => {
  const { writer, writes, time, log } = writing()
  for (const outcome of ['reject', 'reject', 'resolve', 'reject']) {
    writer.store(lagAt(1))
    writes.pop()[outcome](new Error('disk full'))
    await time.nextTimer()
  }

  expect(log.warn).toHaveBeenCalledTimes(2)
})

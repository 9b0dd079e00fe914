import { expect, test } from 'vitest'
import { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { OpenFiles } from './open-files.ts'

function setUp() {
  const disk = new RecordingDisk()
  const files = new OpenFiles()
  const use = (key: { name: string }, until = Promise.resolve()) =>
    files.use(
      key,
      () => disk.open(key.name, 'create'),
      () => until,
    )
  return { disk, files, use }
}

const [A, B] = [{ name: 'a' }, { name: 'b' }]

test('beyond 128 files, the least recently used file without a user is closed', async () => {
  const { disk, use } = setUp()
  void use(A, new Promise(() => {}))
  await use(B)
  for (let i = 0; i < 126; i += 1) await use({ name: `other ${i}` })
  await use(B)

  await use({ name: 'last' })

  expect(disk.takeCalls(/^close/)).toEqual(['close other 0'])
})

test('a failed open is tried again at the next use', async () => {
  const { disk, use } = setUp()
  disk.failOnce(/^create/, new Error('EMFILE'))
  await expect(use(A)).rejects.toThrow('EMFILE')

  await use(A)

  expect(disk.openFiles).toBe(1)
})

test('a late failure of a discarded open does not affect the newer handle', async () => {
  const { disk, files, use } = setUp()
  const endOpen = disk.delayOnce(/^create/)
  const failed = use(A)
  await files.close(A)
  await use(A)

  endOpen(new Error('EMFILE'))
  await expect(failed).rejects.toThrow('EMFILE')
  await files.close(A)

  expect(disk.openFiles).toBe(0)
})

test('a file is closed only when its last user has finished', async () => {
  const { disk, files, use } = setUp()
  const { promise, resolve } = Promise.withResolvers<void>()
  const [quick, slow] = [use(A), use(A, promise)]

  await files.close(A)
  await quick
  expect(disk.openFiles).toBe(1)

  resolve()
  await slow
  expect(disk.openFiles).toBe(0)
})

test('only a file that is neither in use nor used regularly is closed as idle', async () => {
  const { disk, files, use } = setUp()
  const { promise, resolve } = Promise.withResolvers<void>()
  const slow = use(A, promise)
  await use({ name: 'idle' })

  for (let round = 0; round < 20; round += 1) {
    await use(B)
    await files.closeIdle()
  }
  resolve()
  await slow

  expect(disk.takeCalls(/^close/)).toEqual(['close idle'])
})

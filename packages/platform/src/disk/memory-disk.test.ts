import { expect, test } from 'vitest'
import { MemoryDisk } from './memory-disk.ts'

const written = (file: Awaited<ReturnType<MemoryDisk['open']>>, text: string, offset: number): Promise<void> =>
  new Promise((resolve, reject) =>
    file.write([Buffer.from(text.slice(0, 3)), Buffer.from(text.slice(3))], offset, (error) =>
      error === undefined ? resolve() : reject(error),
    ),
  )

test('what was written across pages is read back, and room made ahead is zeroes', async () => {
  const disk = new MemoryDisk()
  const file = await disk.open('log', 'create')
  await file.preallocate(200_000)
  await written(file, 'across the border', 65_530)
  const target = Buffer.alloc(30, 1)
  expect(await file.read(target, 65_525)).toBe(30)
  expect(target.toString()).toBe(`\0\0\0\0\0across the border${'\0'.repeat(8)}`)
  expect(await file.size()).toBe(200_000)
  expect(await file.read(target, 199_990)).toBe(10)
  expect(await file.read(target, 300_000)).toBe(0)
})

test('files outlive their handles, and are gone when they were removed', async () => {
  const disk = new MemoryDisk()
  const below = await disk.subdirectory('raft')
  await below.replaceFile('state', Buffer.from('a'), Buffer.from('b'))
  expect(Buffer.from((await (await disk.subdirectory('raft')).readFile('state')) ?? []).toString()).toBe('ab')
  expect(await below.list()).toEqual(['state'])
  await below.remove('state')
  expect(await below.readFile('state')).toBeUndefined()
  await expect(below.open('state', 'existing')).rejects.toThrow('no such file')
  await disk.replaceFile('node.json', Buffer.from('{}'))
  await disk.replaceFile('other', Buffer.from('x'))
  disk.clear(['node.json'])
  expect(await disk.list()).toEqual(['node.json'])
})
